using System.Collections.Concurrent;
using System.Reflection;
using Broker.Interleaving;
using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Replication.Tests.Threads;

/// <summary>Each scenario must pass, and must fail with a planted race.</summary>
public sealed class LoopInterleavingTests
{
    [Fact]
    public void Rounds_are_serial_and_miss_no_signal() => Check(new NonAtomicUpdate("PoolLoop.Signal"), async run =>
    {
        (int posted, int seen, int running) = (0, 0, 0);
        using var loop = new PoolLoop(() =>
        {
            Assert.Equal(1, ++running);
            seen = posted;
            running--;
        });

        await run.Together(Post, Post, Post);
        run.WaitUntilIdle();

        Assert.Equal(3, seen);

        void Post()
        {
            Interlocked.Increment(ref posted);
            loop.Signal();
        }
    });

    [Fact]
    public void Work_that_is_moved_to_the_pool_runs_once() => Check(new MissingLock("RunQueue.MoveToPool"), async run =>
    {
        int runs = 0;
        Task watchdog = Task.CompletedTask;
        await run.Start(() =>
        {
            RunQueue queue = RunQueue.OfThread;
            queue.BeginTurn();
            watchdog = run.Start(queue.MoveToPool);
            for (int i = 0; i < 4; i++)
                RunQueue.Post(_ => Interlocked.Increment(ref runs), null, defer: i % 2 == 0);
            queue.FinishTurn();
        });
        await watchdog;
        run.WaitUntilIdle();

        Assert.Equal(4, runs);
    });

    [Fact]
    public void A_mailbox_delivers_every_event() => Check(new MissingLock("OwnerLoop.Post"), async run =>
    {
        var beats = new PeerHeartbeats(electionTicks: 10);
        var parts = new OwnerLoopParts(new(null!), beats, new(run.Time), run.Random, TimeSpan.Zero, run.Time, 512, 40);
        using var loop = new OwnerLoop("groups", new PoolScheduler(), parts, Fail);

        await run.Together(() => Beat(1), () => Beat(2), () => Beat(3), loop.Tick, loop.Tick);
        run.WaitUntilIdle();

        Assert.All(Enumerable.Range(1, 3), peer => Assert.True(beats.IsHeard(new(peer))));

        void Beat(int peer) => loop.Post(ReplicaEvent.Beat(new(peer)));
    });

    [Fact]
    public void Disposal_ends_steps() => Check(new IgnoredCheck("SteppedLoop.Round", "_isDisposed", false), async run =>
    {
        (int steps, bool isClosed) = (0, false);
        TimeSpan pause = TimeSpan.FromSeconds(1);
        var loop = new SteppedLoop("scrub", new PoolScheduler(), run.Time, Step, Fail);

        await run.Together(loop.Signal, () => run.Time.Advance(pause));
        loop.Dispose();
        isClosed = true;
        int before = steps;
        run.WaitUntilIdle();

        Assert.InRange(steps - before, 0, 1);

        TimeSpan Step()
        {
            steps++;
            ObjectDisposedException.ThrowIf(isClosed, "the vote journal");
            return steps % 3 == 0 ? pause : TimeSpan.Zero;
        }
    });

    [Fact]
    public void A_request_for_maintenance_is_never_lost() => Interleavings.Explore(async run =>
    {
        var log = new GroupLog(null!, null!, Activator.CreateInstance<GroupContext>());
        bool wasTaken = false;

        await run.Together(log.RequestMaintenance, () => wasTaken = log.TakeMaintenance());

        Assert.NotEqual(wasTaken, log.IsMaintenanceDue);
    });

    [Fact]
    public void Every_catch_up_read_is_served_in_order() => Check(new MissingLock("CatchUpStream.EndTurn"), async run =>
    {
        var stream = new CatchUpStream(null!, default);
        List<long> served = [];
        List<Task> readers = [];
        for (int i = 0; i < 4; i++)
        {
            var append = default(Raft.RaftMessage) with { PrevIndex = new(i), LastIndex = new(i + 1) };
            if (stream.Add(new CatchUpRead(append, 0, IsProbe: false)))
                readers.Add(run.Start(Serve));
        }

        await Task.WhenAll(readers);

        Assert.Equal([1, 2, 3, 4], served);
        Assert.False(stream.IsInTransit);

        void Serve()
        {
            do
            {
                Assert.True(stream.TryTake(out CatchUpRead read));
                served.Add(read.Message.LastIndex.Value);
            }
            while (stream.EndTurn());
        }
    });

    [Fact]
    public void A_send_queue_releases_every_frame_once() => Check(new MissingLock("SendQueue.Close"), async run =>
    {
        var pool = new PeerFramePool();
        var queue = new SendQueue(pool, PeerMeshOptions.Default);
        var payload = SharedBuffer.Wrap(new byte[256]);
        int sent = 0;
        Task sending = run.Start(async () =>
        {
            for (List<PeerFrame> batch = []; await queue.TakeAsync(batch); batch.Clear())
            {
                batch.ForEach(pool.Return);
                sent += batch.Count;
            }
        });

        await run.Together(() => Add(true), () => Add(false));
        run.WaitUntilIdle();
        Assert.Equal(2, sent);
        await run.Together(() => Add(true), () => Add(false), queue.Close);
        await sending;

        payload.Release();
        Assert.Throws<ObjectDisposedException>(payload.Retain);

        void Add(bool isData)
        {
            PeerFrame frame = pool.Begin(PeerFrameKind.Entries);
            frame.Hold(payload);
            queue.TryAdd(frame.Seal(), isData);
        }
    });

    [Fact]
    public void A_cancelled_wait_loses_no_turn() => Check(new MissingLock("Turns.Leave"), async run =>
    {
        var turns = new Turns(1);
        using var cancel = new CancellationTokenSource();

        await Task.WhenAll(
            run.Start(() => UseAsync(CancellationToken.None)), run.Start(() => UseAsync(CancellationToken.None)),
            run.Start(() => UseAsync(cancel.Token)), run.Start(() => cancel.Cancel()));

        Assert.Equal((true, false), (turns.TryEnter(), turns.TryEnter()));

        async Task UseAsync(CancellationToken token)
        {
            if ((await Task.WhenAny(turns.EnterAsync(token))).IsCompletedSuccessfully)
                turns.Leave();
        }
    });

    [Fact]
    public void Budgets_keep_their_limits() => Check(new NonAtomicUpdate("PeerMemory.TryTake"), async run =>
    {
        (var memory, var quota) = (new PeerMemory(100), new ProposalQuota(5, 100));
        (int entries, int proposals) = (0, 0);

        await run.Together(Take, Take, Take);

        Assert.Equal((2, 2, 80), (entries, proposals, (int)memory.Used));

        void Take()
        {
            Interlocked.Add(ref entries, memory.TryTake(40) ? 1 : 0);
            Interlocked.Add(ref proposals, quota.TryTake(40) ? 1 : 0);
        }
    });

    [Fact]
    public void Send_queues_share_one_budget() => Check(new MissingLock("SendQueue.TryAdd"), async run =>
    {
        var pool = new PeerFramePool();
        var budget = new PeerMemory(2 * PeerFrame.PrefixSize);
        SendQueue stalled = new(pool, PeerMeshOptions.Default, budget);
        SendQueue other = new(pool, PeerMeshOptions.Default, budget);
        Assert.Equal([true, true, false, true, false], new[] { stalled, stalled, stalled, other, other }.Select(Add));

        Task taking = run.Start(async () => await other.TakeAsync([]));
        await run.Together(() => Add(stalled), () => Add(other), () => Add(other), stalled.Close, other.Close);
        await taking;

        Assert.Equal(0, budget.Used);

        bool Add(SendQueue queue) => queue.TryAdd(pool.Begin(PeerFrameKind.Entries), isData: true);
    });

    [Fact]
    public void Extra_links_start_once_and_all_stop() => Check(new MissingLock("PeerLinks.Dial"), async run =>
    {
        var network = new SilentNetwork();
        var context = new PeerMeshContext(
            new PeerIdentity(ClusterId.Empty, new(1), default, default),
            new PeerMeshOptions { AppendConnections = 2, ConnectTimeout = Timeout.InfiniteTimeSpan },
            new PeerMeshEnvironment(network, run.Time, run.Random, NullLoggerFactory.Instance));
        using PeerMetrics metrics = context.Metrics;
        var links = new PeerLinks(context, null!, new PeerAddress(new(2), new("peer", 1)));

        Task stopping = run.Start(links.StopAsync);
        await run.Together(() => Open(0), () => Open(1), () => Open(2), OpenUrgent, OpenUrgent, links.Ping);
        await stopping;

        Assert.InRange(network.Dials.Count, 0, 4);
        Assert.All(network.Dials, dial => Assert.True(dial.IsCanceled));

        void Open(int sender) => links.OpenAppends(sender, areLarge: true);

        void OpenUrgent() => links.OpenUrgent();
    });

    private static void Fail(Exception failure) => Assert.Fail(failure.ToString());

    private static void Check(PlantedRace race, Func<Run, Task> scenario)
    {
        // The watchdog's thread would outlive its scenario, and sleeps in real time.
        Interleavings.Replay(
            run => run.Start(() => typeof(StallWatchdog)
                .GetField("_isStarted", BindingFlags.NonPublic | BindingFlags.Static)!.SetValue(null, true)),
            seed: 1);
        Interleavings.Explore(scenario);
        Assert.Throws<InterleavingException>(() => Interleavings.Explore(scenario, seeds: 3000, race));
    }

    private sealed class SilentNetwork : IPeerNetwork
    {
        public ConcurrentQueue<Task> Dials { get; } = new();

        public IPeerListener Listen(HostAndPort bind) => throw new NotSupportedException();

        public ValueTask<IPeerConnection> ConnectAsync(HostAndPort address, CancellationToken token)
        {
            var dial = new TaskCompletionSource<IPeerConnection>();
            token.Register(() => dial.SetCanceled(token));
            Dials.Enqueue(dial.Task);
            return new(dial.Task);
        }
    }

    /// <summary>A disk loop waits in the kernel, where the scheduler cannot follow it.</summary>
    private sealed class PoolScheduler : IScheduler
    {
        public ILoop CreateLoop(string name, LoopKind kind, Action round) => new PoolLoop(round);
    }
}
