using System.Collections.Concurrent;
using System.Collections.Immutable;
using Broker.Interleaving;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Coordination;
using Broker.Server.Groups;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Share;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Partitions;
using Broker.Server.Tests.Transactions;
using Broker.Server.Timing;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Ending;
using Broker.Server.Transactions.Log;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class CoordinatorRaceTests
{
    [Fact]
    public void A_proposal_reports_one_outcome_and_then_settles() => Interleavings.Explore(ProposalAsync);

    [Fact]
    public void Group_requests_complete_while_timers_fire_and_the_coordinator_closes() => Interleavings.Explore(run =>
    {
        var bench = new LeaderBench(run);
        var resources = new GroupResources
        {
            Offsets = LeaderBench.Options.Offsets,
            Groups = LeaderBench.Options.Groups,
            Deadlines = bench.Deadlines,
            Budgets = new StateBudgets(),
            NewId = new MemberIds(default).Next,
            Logger = NullLogger.Instance,
        };
        var coordinator = new GroupCoordinator(bench.Partition, resources, new TopicWatch(new FakeCluster()));
        bench.Lead(new CoordinatorReplica<GroupRecord>(bench.Partition, coordinator));
        return bench.CommitUntil(Task.WhenAll(
            run.Start(() => JoinAsync("a")), run.Start(() => JoinAsync("b")), run.Start(async () =>
            {
                await JoinAsync("c");
                coordinator.Close();
            })));

        async Task JoinAsync(string member)
        {
            var consumer = coordinator.HeartbeatAsync("consumer", new HeartbeatArgs
            {
                MemberId = member,
                Epoch = 0,
                ClientId = "",
                ClientHost = "",
                Topics = ["orders"],
                RebalanceTimeout = LeaderBench.Timeout,
            });
            var share = coordinator.HeartbeatAsync("share", new ShareHeartbeat(member, 0, "", "", null, ["orders"]));
            var classic = coordinator.JoinAsync("classic", new JoinAsk
            {
                MemberId = "",
                ClientId = member,
                ClientHost = "",
                SessionTimeout = 2 * LeaderBench.Timeout,
                RebalanceTimeout = LeaderBench.Timeout,
                ProtocolType = "test",
                Protocols = [new("range", new byte[1])],
            });
            run.Time.Advance(TimeSpan.FromMinutes(1));
            ErrorCode[] allowed =
            [
                ErrorCode.None, ErrorCode.NotCoordinator, ErrorCode.CoordinatorNotAvailable,
                ErrorCode.CoordinatorLoadInProgress,
            ];
            Assert.Contains((await consumer).Error, allowed);
            Assert.Contains((await share).Error, allowed);
            Assert.Contains((await classic).Error, allowed);
        }
    }, seeds: 100);

    [Fact]
    public void A_commit_that_races_with_its_timeout_has_one_outcome() => Interleavings.Explore(async run =>
    {
        var bench = new LeaderBench(run);
        var cluster = new FakeCluster();
        cluster.Overlay(cluster.AddTopic("orders", 1), 0, leader: 1, epoch: 9);
        var marker = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var coordinator = new TransactionCoordinator(bench.Partition, new TransactionResources
        {
            WriteTimeout = LeaderBench.Timeout,
            Deadlines = bench.Deadlines,
            NextProducerId = _ => ValueTask.FromResult<ProducerId?>(new ProducerId(7)),
            Markers = new MarkerWriter(cluster, new FakeMarkers(), WriteMarkerAsync, run.Time),
            Logger = NullLogger.Instance,
        });
        bench.Lead(new CoordinatorReplica<TransactionRecord>(bench.Partition, coordinator));
        await bench.CommitUntil(run.Start(async () =>
        {
            var (_, producer, epoch) = await coordinator.InitAsync("id", 900, null, CancellationToken.None);
            Assert.Equal(ErrorCode.None, await coordinator.AddAsync("id", producer, epoch, [new("orders", 0)]));
            run.Time.Advance(TimeSpan.FromSeconds(1));
            ErrorCode committed = await coordinator.EndAsync("id", producer, epoch, commit: true);
            Assert.Equal(committed == ErrorCode.None, await marker.Task);
        }));

        Task<ImmutableArray<EndOutcome>> WriteMarkerAsync(ImmutableArray<MarkerRequest> requests)
        {
            marker.SetResult(requests[0].IsCommit);
            return Task.FromResult(ImmutableArray.Create(EndOutcome.Ended));
        }
    }, seeds: 100);

    [Fact]
    public void A_closed_account_returns_all_of_its_budget() => Interleavings.Explore(BudgetAsync);

    internal static async Task BudgetAsync(Run run)
    {
        StateBudget budget = new StateBudgets().Producers;
        BudgetAccount closing = new(budget), staying = new(budget);
        await run.Together(() => closing.Add("a", 10), closing.Close, () => staying.Add("a", 1));
        Assert.Equal((1L, 1L), (budget.Used, budget.HeldBy("a")));
    }

    internal static Task ProposalAsync(Run run)
    {
        using var group = new ScriptedGroup();
        using var builder = new RecordBatchBuilder();
        builder.Append(1, null, "value"u8.ToArray());
        var deadlines = new Deadlines(run.Time);
        ConcurrentQueue<string> calls = [];
        new CoordinatorProposal(builder.Build().Span, Term.Zero, 1, deadlines, _ => calls.Enqueue("outcome"))
        {
            Settled = () => calls.Enqueue("settled"),
        }.Begin(group, deadlines.Now);
        group.FailWaiting(ProposalFailure.NotLeader);
        run.WaitUntilIdle();
        Assert.Equal("outcome settled", string.Join(' ', calls));
        return Task.CompletedTask;
    }
}
