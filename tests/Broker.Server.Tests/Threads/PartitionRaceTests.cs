using Broker.Interleaving;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Services.Fetching;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class PartitionRaceTests
{
    [Fact]
    public void A_pooled_proposal_survives_a_timeout_during_its_commit() => Interleavings.Explore(TimeoutAsync);

    [Fact]
    public void A_commit_wakes_every_waiting_fetch() => Interleavings.Explore(run =>
    {
        LeaderBench bench = new LeaderBench(run).Lead();
        return bench.CommitUntil(Task.WhenAll(bench.ProduceAsync(), run.Start(PollAsync), run.Start(PollAsync)));

        async Task PollAsync()
        {
            var wait = new FetchWait();
            for (bench.Partition.Watch(wait); (await bench.FetchAsync(0)).Bytes == 0; bench.Partition.Watch(wait))
                await wait.WaitAsync();
            bench.Partition.Unwatch(wait);
        }
    }, seeds: 100);

    [Fact]
    public void An_election_during_a_fetch_does_not_put_its_offset_out_of_range() => Interleavings.Explore(async run =>
    {
        LeaderBench bench = ElectLaggingReplica(run);
        for (int i = 0; i < 3; i++)
            Assert.Equal(PartitionFault.LeaderNotReady, Retriable((await bench.FetchAsync(1)).Fault));
    });

    [Fact]
    public void An_election_during_a_lookup_does_not_show_a_stale_end() => Interleavings.Explore(async run =>
    {
        LeaderBench bench = ElectLaggingReplica(run);
        for (int i = 0; i < 3; i++)
        {
            OffsetOutcome latest = await bench.Partition.LookUpAsync(-1, new Term(2), readCommitted: false);
            Assert.Equal(PartitionFault.LeaderNotReady, Retriable(latest.Fault));
        }
    });

    [Fact]
    public void Batches_keep_their_order_while_their_transaction_is_verified() => Interleavings.Explore(async run =>
    {
        LeaderBench bench = new LeaderBench(run, new Verifier()).Lead();
        ProduceOutcome[] outcomes =
            await bench.CommitUntil(Task.WhenAll(bench.ProduceAsync(0), bench.ProduceAsync(1), bench.ProduceAsync(2)));
        Assert.Equal([0L, 1L, 2L], outcomes.Select(outcome => outcome.BaseOffset.Value));
    }, seeds: 100);

    [Fact]
    public void Work_with_one_key_runs_in_order_on_several_loops() => Interleavings.Explore(async run =>
    {
        using var reads = new DiskReads(new ThreadScheduler(), 3);
        int next = 0;
        Task other = run.Start(() => reads.RunAsync(() => 0));
        int[] order = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => reads.RunInOrderAsync(7, () => next++)));
        Assert.Equal([0, 1, 2], order);
        await other;
    });

    [Fact]
    public void A_read_ends_and_has_one_owner_if_its_loops_stall_or_stop() => Interleavings.Explore(async run =>
    {
        var reads = new DiskReads(new ThreadScheduler(), 2);
        int buffers = 0;
        _ = run.Together(reads.Dispose, reads.AbandonStalled, reads.AbandonStalled);
        Task read = reads.RunForClientAsync(() => buffers++, () => buffers--);
        Task ordered = reads.RunInOrderAsync(0, () => 0);
        run.WaitUntilIdle();
        await Task.WhenAny(Task.WhenAll(read, ordered));
        Assert.Equal(read.IsCompletedSuccessfully ? 1 : 0, buffers);
    });

    internal static async Task TimeoutAsync(Run run)
    {
        LeaderBench bench = new LeaderBench(run).Lead();
        await bench.CommitUntil(run.Start(async () =>
        {
            Task<ProduceOutcome> first = bench.ProduceAsync();
            run.Time.Advance(LeaderBench.Timeout);
            Assert.True((await first).Fault is PartitionFault.None or PartitionFault.TimedOut);
            ProduceOutcome second = await bench.ProduceAsync();
            Assert.Equal((PartitionFault.None, 1L), (second.Fault, second.BaseOffset.Value));
        }));
        run.WaitUntilIdle();
        Assert.Equal(0, bench.Proposals.Memory.Used);
    }

    // The replica has one record, does not know that it is committed, and serves reads because there is no leader.
    private static LeaderBench ElectLaggingReplica(Run run)
    {
        LeaderBench bench = new LeaderBench(run).Lead();
        _ = bench.ProduceAsync();
        bench.Group.TakeProposals();
        var follower = new ReplicaStatus { Role = RaftRole.Follower, Term = new Term(2), Leader = BrokerId.None };
        ReplicaStatus leader = follower with { Role = RaftRole.Leader, Leader = new BrokerId(1) };
        bench.Group.Become(follower);
        run.Start(() => bench.Group.Become(leader));
        return bench;
    }

    private static PartitionFault Retriable(PartitionFault fault) =>
        fault == PartitionFault.NotLeader ? PartitionFault.LeaderNotReady : fault;

    private sealed class Verifier : ITransactionVerifier
    {
        public async Task<Verification> VerifyAsync(TransactionClaim claim, PartitionId partition)
        {
            await Task.Yield();
            return new Verification(PartitionFault.None, 1, 1);
        }
    }
}
