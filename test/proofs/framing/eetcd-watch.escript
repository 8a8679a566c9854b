#!/usr/bin/env escript
%% Runs watches with eetcd, and prints the number of events that it received. The arguments are the port and the case.
%% For TLS and auth, the CA, the certificate, the key, the user and the password follow.
-mode(compile).

-define(TIMEOUT_MS, 30000).

main([Port, Case | Security]) ->
    logger:set_primary_config(level, error),
    {ok, _} = application:ensure_all_started(eetcd),
    {ok, _} = open(["127.0.0.1:" ++ Port], Security),
    io:format("~b~n", [run(Case)]).

open(Hosts, []) ->
    eetcd:open(store, Hosts);
open(Hosts, [Ca, Cert, Key, User, Password]) ->
    eetcd:open(store, Hosts, [{name, User}, {password, Password}], tls, [{cacertfile, Ca}, {certfile, Cert}, {keyfile, Key}]).

run("resumed") ->
    lists:sum([resume("erlang/" ++ integer_to_list(N)) || N <- lists:seq(1, 50)]);
run("burst") ->
    Watch = watch(#{key => "burst"}),
    [spawn_link(fun() -> [put_key("burst") || _ <- lists:seq(1, 10)] end) || _ <- lists:seq(1, 20)],
    count_events(Watch, 0, 200).

resume(Key) ->
    Revision = put_key(Key),
    count_events(watch(#{key => Key, start_revision => Revision}), 0, 1).

put_key(Key) ->
    {ok, #{header := #{revision := Revision}}} = eetcd_kv:put(store, Key, "value"),
    Revision.

watch(Request) ->
    {ok, Watch, _WatchId} = eetcd_watch:watch(store, Request, ?TIMEOUT_MS),
    Watch.

count_events(_Watch, Expected, Expected) ->
    Expected;
count_events(Watch, Count, Expected) ->
    receive
        Message ->
            case eetcd_watch:watch_stream(Watch, Message) of
                {ok, Next, #{events := Events}} -> count_events(Next, Count + length(Events), Expected);
                {more, Next} -> count_events(Next, Count, Expected);
                unknown -> count_events(Watch, Count, Expected)
            end
    after ?TIMEOUT_MS ->
        Count
    end.
