import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/** Runs one soak load with jetcd and its default settings: {@code Soak LOAD HOST:PORT PREFIX SECONDS COUNT}. Prints one line of JSON. */
public final class Soak {
	private static final long EVENT_EVERY_MS = 250;
	private static final long LAST_WITHIN_SECONDS = 60;
	private static final long LEASE_SECONDS = 30;
	private static final int GRANT_WIDTH = 50;
	private static final int LARGE_BYTES = 1_000_000;
	private static final long LARGE_EVERY_MS = 200;

	private final Client client;
	private final String prefix;
	private final int count;
	private final long until;
	private final AtomicLong calls = new AtomicLong();
	private final Map<String, Long> failures = new ConcurrentHashMap<>();

	private Soak(String address, String prefix, double seconds, int count) {
		this.client = Client.builder().endpoints("http://" + address).build();
		this.prefix = prefix;
		this.count = count;
		this.until = System.nanoTime() + (long) (seconds * 1e9);
	}

	public static void main(String[] args) throws Exception {
		if (args[0].equals("session")) {
			Session.run(args[1], args[2], args[3]);
			System.exit(0);
		}
		Soak soak = new Soak(args[1], args[2], Double.parseDouble(args[3]), Integer.parseInt(args[4]));
		switch (args[0]) {
			case "writers" -> soak.writers();
			case "watchers" -> soak.watchers();
			case "leases" -> soak.leases();
			case "large" -> soak.large();
			default -> throw new IllegalArgumentException("no such load: " + args[0]);
		}
		String failures = soak.failures.entrySet().stream()
				.map(entry -> '"' + entry.getKey().replaceAll("[\\\\\"\\p{Cntrl}]", " ") + "\":" + entry.getValue()).collect(Collectors.joining(","));
		System.out.println("{\"calls\":" + soak.calls + ",\"failures\":{" + failures + "}}");
		System.exit(0);
	}

	private boolean isOver() {
		return System.nanoTime() >= until;
	}

	private void fail(String text) {
		failures.merge(text, 1L, Long::sum);
	}

	/** Waits for the call. Returns its response, or null if it failed. */
	private <T> T await(String what, CompletableFuture<T> call) {
		calls.incrementAndGet();
		try {
			return call.get();
		} catch (Exception error) {
			fail(what + ": " + error);
			return null;
		}
	}

	private static ByteSequence bytes(String text) {
		return ByteSequence.from(text, UTF_8);
	}

	private boolean put(String name, ByteSequence value, PutOption option) {
		return await("put", client.getKVClient().put(bytes(prefix + '/' + name), value, option)) != null;
	}

	private byte[] value(String name) {
		var response = await("get", client.getKVClient().get(bytes(prefix + '/' + name)));
		return response == null || response.getKvs().isEmpty() ? new byte[0] : response.getKvs().get(0).getValue().getBytes();
	}

	private static void inThreads(int count, int width, IntConsumer step) throws InterruptedException {
		ExecutorService threads = Executors.newFixedThreadPool(width);
		for (int index = 0; index < count; index++) {
			int own = index;
			threads.execute(() -> step.accept(own));
		}
		threads.shutdown();
		threads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
	}

	/** Each writer puts increasing numbers to its own key, which must hold the last number at the end. */
	private void writers() throws InterruptedException {
		inThreads(count, count, index -> {
			String name = Integer.toString(index);
			String last = "";
			for (int number = 1; !isOver(); number++) {
				String text = Integer.toString(number);
				last = put(name, bytes(text), PutOption.DEFAULT) ? text : last;
			}
			if (!new String(value(name), UTF_8).equals(last)) {
				fail("a key does not hold the last value written");
			}
		});
	}

	/** jetcd opens one stream per watcher. Each watcher must see every number that is put, exactly once and in order. */
	private void watchers() throws InterruptedException {
		CountDownLatch created = new CountDownLatch(count);
		CountDownLatch finished = new CountDownLatch(count);
		WatchOption option = WatchOption.builder().isPrefix(true).withCreateNotify(true).build();
		for (int index = 0; index < count; index++) {
			Watching watching = new Watching(created, finished);
			client.getWatchClient().watch(bytes(prefix + '/'), option, watching::onResponse, error -> fail("watch: " + error));
		}
		if (!created.await(LAST_WITHIN_SECONDS, TimeUnit.SECONDS)) {
			fail("not every watcher was created");
		}
		int number = 1;
		for (; !isOver(); number++) {
			put(Integer.toString(number % 10), bytes(Integer.toString(number)), PutOption.DEFAULT);
			Thread.sleep(EVENT_EVERY_MS);
		}
		put("end", bytes(Integer.toString(number)), PutOption.DEFAULT);
		if (!finished.await(LAST_WITHIN_SECONDS, TimeUnit.SECONDS)) {
			fail("not every watcher saw the last event");
		}
	}

	/** Tracks the events that one watcher has received. */
	private final class Watching {
		private final CountDownLatch created;
		private final CountDownLatch finished;
		private boolean isCreated;
		private int seen;

		Watching(CountDownLatch created, CountDownLatch finished) {
			this.created = created;
			this.finished = finished;
		}

		synchronized void onResponse(WatchResponse response) {
			if (!isCreated) {
				isCreated = true;
				created.countDown();
			}
			for (WatchEvent event : response.getEvents()) {
				calls.incrementAndGet();
				KeyValue kv = event.getKeyValue();
				int number = Integer.parseInt(kv.getValue().toString(UTF_8));
				if (number != seen + 1) {
					fail("a watcher missed an event, or got one twice or out of order");
				}
				seen = number;
				if (kv.getKey().toString(UTF_8).equals(prefix + "/end")) {
					finished.countDown();
				}
			}
		}
	}

	/** jetcd keeps the leases alive. Each lease has one key, and all keys must still exist at the end. */
	private void leases() throws InterruptedException {
		inThreads(count, GRANT_WIDTH, index -> {
			var lease = await("lease grant", client.getLeaseClient().grant(LEASE_SECONDS));
			if (lease != null) {
				put(Integer.toString(index), bytes("held"), PutOption.builder().withLeaseId(lease.getID()).build());
				client.getLeaseClient().keepAlive(lease.getID(), new Renewals());
			}
		});
		TimeUnit.NANOSECONDS.sleep(until - System.nanoTime());
		var response = await("count", client.getKVClient().get(bytes(prefix + '/'), GetOption.builder().isPrefix(true).withCountOnly(true).build()));
		if (response != null && response.getCount() != count) {
			fail("only " + response.getCount() + " of " + count + " leased keys exist");
		}
	}

	private final class Renewals implements StreamObserver<LeaseKeepAliveResponse> {
		@Override
		public void onNext(LeaseKeepAliveResponse response) {
			calls.incrementAndGet();
		}

		@Override
		public void onError(Throwable error) {
			fail("keep alive: " + error);
		}

		@Override
		public void onCompleted() {
			fail("a lease was lost");
		}
	}

	/** Puts values of 1 MB and reads them back. */
	private void large() throws InterruptedException {
		for (int number = 0; !isOver(); number++) {
			byte[] value = new byte[LARGE_BYTES];
			Arrays.fill(value, (byte) number);
			String name = Integer.toString(number % count);
			put(name, ByteSequence.from(value), PutOption.DEFAULT);
			if (!Arrays.equals(value(name), value)) {
				fail("a large value differs from the value written");
			}
			Thread.sleep(LARGE_EVERY_MS);
		}
	}
}
