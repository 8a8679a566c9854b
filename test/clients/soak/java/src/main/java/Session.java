import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.Observers;
import java.util.Scanner;
import java.util.concurrent.ExecutionException;

/** Executes the commands of session.ts with jetcd. */
final class Session {
	static void run(String endpoints, String user, String password) throws InterruptedException {
		Client client = Client.builder().endpoints(endpoints.split(",")).user(bytes(user)).password(bytes(password)).build();
		Scanner lines = new Scanner(System.in, UTF_8);
		while (lines.hasNextLine()) {
			String[] fields = lines.nextLine().split(" ");
			String key = fields[1];
			try {
				switch (fields[0]) {
					case "watch" -> startWatch(client, key);
					case "lease" -> holdLease(client, key, Long.parseLong(fields[2]));
					default -> throw new IllegalArgumentException("no such command: " + fields[0]);
				}
			} catch (ExecutionException error) {
				reportError(key, error);
			}
			System.out.println("done " + key);
		}
	}

	private static void startWatch(Client client, String key) {
		client.getWatchClient().watch(bytes(key), response -> {
			for (var event : response.getEvents()) {
				System.out.println("event " + key + " " + event.getKeyValue().getValue().toString(UTF_8));
			}
		}, error -> reportError(key, error));
	}

	private static void holdLease(Client client, String key, long ttl) throws InterruptedException, ExecutionException {
		long id = client.getLeaseClient().grant(ttl).get().getID();
		client.getKVClient().put(bytes(key), bytes("held"), PutOption.builder().withLeaseId(id).build()).get();
		client.getLeaseClient().keepAlive(id, Observers.<LeaseKeepAliveResponse>builder().onError(error -> reportError(key, error)).build());
	}

	private static void reportError(String key, Throwable error) {
		System.out.println("error " + key + " " + error);
	}

	private static ByteSequence bytes(String text) {
		return ByteSequence.from(text, UTF_8);
	}
}
