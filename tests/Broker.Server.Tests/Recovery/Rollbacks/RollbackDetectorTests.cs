using Broker.Model;
using Broker.Replication;
using Broker.Server.Recovery.Rollbacks;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Recovery.Rollbacks;

public sealed class RollbackDetectorTests
{
    internal static readonly BrokerId Self = new(1), Peer = new(2);

    private const uint Incarnation = 7;
    private const string ManyRuns = "abcdefghijklmnopqrstuvwxyz0123456789";

    [Theory]
    [InlineData("aab", "aab", "accepted")]
    [InlineData("aab", "a", "accepted")]
    [InlineData(ManyRuns, "a", "accepted")]
    [InlineData("a", "aa", "rolled back")]
    [InlineData("a", "aabc", "rolled back")]
    [InlineData("", "a", "rolled back")]
    [InlineData("a", ManyRuns, "rolled back")]
    [InlineData("axxxxx", "aa", "diverged")]
    [InlineData("ax", "abcd", "diverged")]
    [InlineData("axyz", "ab", "diverged")]
    public void A_broker_compares_its_history_with_what_a_peer_saw(string own, string seen, string expected)
    {
        bool isRolledBack = false;
        string? refusal = Detector(own, () => isRolledBack = true).Import(Peer, TableOf(seen).Encode());

        Assert.Equal(expected, refusal is null ? "accepted" : isRolledBack ? "rolled back" : "diverged");
    }

    [Fact]
    public void A_rolled_back_broker_refuses_peers_that_know_nothing()
    {
        RollbackDetector detector = Detector("a", () => { });
        Assert.Null(detector.Import(new(3), default));
        detector.Import(Peer, TableOf("aa").Encode());

        Assert.NotNull(detector.Import(new(3), default));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_sides_stay_separated_after_the_restored_broker_is_wiped(bool isUnregistered)
    {
        BrokerId third = new(3);
        RollbackDetector lagging = Start(Peer, TableOf("ax")), intact = Start(third, TableOf("aa"));
        lagging.TryBeginServing(ClusterId.Empty);
        Assert.NotNull(lagging.Import(third, intact.Export(Peer)));
        Assert.NotNull(intact.Import(Peer, lagging.Export(third)));

        RollbackDetector wiped = Start(Self, HistoryTable.Empty.With(Self, new(8, 9, 1, [new(1, 0)])));
        wiped.TryBeginServing(ClusterId.Empty);
        Assert.Null(wiped.Import(Peer, lagging.Export(Self)));
        Assert.Null(lagging.Import(Self, wiped.Export(Peer)));
        lagging.Publish(new(2, 2, 1, [new(2, 0)]));
        lagging.Retain(id => id != Self || !isUnregistered);
        (lagging, intact) = (Start(Peer, lagging.Table), Start(third, TableOf("aa")));

        Assert.Contains("different histories", lagging.Import(third, intact.Export(Peer)));
        Assert.Contains("different histories", intact.Import(Peer, lagging.Export(third)));
        Assert.Contains("different histories", wiped.Import(third, intact.Export(Self)));

        // Wiping the refused broker does end it.
        Assert.Null(lagging.Import(third, default));
        Assert.Null(lagging.Conflict);

        static RollbackDetector Start(BrokerId id, HistoryTable stored) =>
            new(id, 8, HistoryTable.Decode(stored.Encode())!, _ => Assert.Fail(), NullLogger.Instance);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restored_broker_is_reset_only_before_a_metadata_election(bool isElected)
    {
        bool isReset = false;
        RollbackDetector restored = Detector("a", () => isReset = true);
        Assert.Null(restored.Import(Peer, TableOf("a").Encode()));
        if (isElected)
            restored.ObserveLeader();

        Assert.NotNull(restored.Import(new(3), TableOf("aa").Encode()));
        Assert.Equal((!isElected, isElected), (isReset, restored.Conflict is not null));
    }

    [Theory]
    [InlineData(true, "a", "aa", true)]
    [InlineData(true, "a", "ab", true)]
    [InlineData(false, "a", "aa", false)]
    [InlineData(true, "a", "ax", false)]
    [InlineData(true, "a", "axy", false)]
    [InlineData(true, "ax", "axx", false)]
    public void A_witness_is_refused_after_an_election_with_a_restored_peer(
        bool isElected, string claimed, string seen, bool isRefused)
    {
        var lagging = new RollbackDetector(Peer, 8, TableOf(""), _ => Assert.Fail(), NullLogger.Instance)
        {
            ProcessOf = _ => (Incarnation, 'x'),
        };
        Assert.Null(lagging.Import(Self, TableOf(claimed).Encode()));
        if (isElected)
            lagging.ObserveLeader();

        Assert.Equal(isRefused, lagging.Import(new(3), TableOf(seen).Encode()) is not null);
    }

    [Fact]
    public void A_leader_that_was_known_before_the_restored_peer_started_does_not_refuse_the_witness()
    {
        uint run = 'a';
        var lagging = new RollbackDetector(Peer, 8, TableOf(""), _ => Assert.Fail(), NullLogger.Instance)
        {
            ProcessOf = _ => (Incarnation, run),
        };
        Assert.Null(lagging.Import(Self, TableOf("a").Encode()));
        lagging.ObserveLeader();
        run = 'x';

        Assert.Null(lagging.Import(new(3), TableOf("aa").Encode()));
    }

    [Theory]
    [InlineData(12)]
    [InlineData(50)]
    [InlineData(500)]
    public void A_large_cluster_fits_the_handshake_and_keeps_both_ends_complete(int brokers)
    {
        DirectoryHistory history = TableOf(ManyRuns).Brokers[Self];
        byte[] sent = Enumerable.Range(1, brokers).Aggregate(TableOf(""), (table, id) => table.With(new(id), history))
            .Between(Self, new(brokers)).Encode();

        Assert.InRange(sent.Length, 1, IPeerHistory.MaxBytes);
        HistoryTable received = HistoryTable.Decode(sent)!;
        Assert.Equal(history.Runs.ToArray(), received.Brokers[new(brokers)].Runs.ToArray());
        Assert.All(received.Brokers.Values, each => Assert.Equal(HistoryOrder.Same, each.RelativeTo(history)));
    }

    [Fact]
    public void The_format_is_pinned_and_a_truncated_table_is_refused()
    {
        byte[] bytes = TableOf("aa").Encode();

        Assert.Equal(
            new string('0', 34) + "01000000" + "0100000007000000050000000000000001000000016100000001000000",
            Convert.ToHexString(bytes));
        for (int length = 1; length < bytes.Length; length++)
            Assert.Contains("malformed", Detector("a", () => Assert.Fail()).Import(Peer, bytes.AsMemory(0, length)));
    }

    internal static RollbackDetector Detector(string own, Action rolledBack) =>
        new(Self, Incarnation, TableOf(own), _ => rolledBack(), NullLogger.Instance);

    /// <summary>Broker 1's history. Each character is one step of the run that it names.</summary>
    internal static HistoryTable TableOf(string steps) => steps.Length == 0
        ? HistoryTable.Empty
        : HistoryTable.Empty.With(Self, steps.Skip(1).Aggregate(
            new DirectoryHistory(Incarnation, 5, 1, [new(steps[0], 0)]), (history, run) => history.Advance(run)));
}
