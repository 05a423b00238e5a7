using Broker.Model;
using Broker.Raft.Tests.Clusters;
using Xunit;

namespace Broker.Raft.Tests;

/// <summary>Breaks each invariant once. Replica 1 leads in term 2, and entries 1 to 3 are committed.</summary>
public sealed class InvariantsTests
{
    private static readonly Term Current = new(2);

    private static readonly Dictionary<string, Action<Group>> Violations = new()
    {
        ["receives no message from itself"] = group => group[1].Core.Receive(new RaftMessage { From = new(1) }),
        ["goes to another replica"] = group => Send(group[1], Message(MessageKind.Heartbeat, to: 1)),
        ["carries the current term"] = group => Send(group[1], Message(MessageKind.Heartbeat) with { Term = new(1) }),
        ["Only a leader replicates"] = group => Send(group[3], Message(MessageKind.Heartbeat)),
        ["announces only what"] = group => Send(group[1], Message(MessageKind.Heartbeat) with { Commit = new(4) }),
        ["hibernate only with"] = group => Send(group[1], Message(MessageKind.Heartbeat) with { Sleep = true }),
        ["does not end before"] = group => Send(group[1], Append(previous: 3, last: 2)),
        ["never decrease along"] = group => Send(group[1], Append(2, 3) with { EntriesTerm = new(1) }),
        ["later term than its sender"] = group => group[2].Core.Receive(Append(3, 4) with { EntriesTerm = new(3) }),
        ["sends only entries in"] = group => Send(group[1], Append(3, 4)),
        ["Only a candidate requests"] = group => Send(group[3], Message(MessageKind.Vote)),
        ["proposes the next term"] = group => Send(group[3], Message(MessageKind.PreVote)),
        ["describes the end"] = group => Send(group[3], Message(MessageKind.PreVote) with { Term = new(3) }),
        ["tail does not vote"] = group => Send(Quarantined(group[3]), Message(MessageKind.VoteReply, to: 1)),
        ["vote is recorded"] = group => Send(group[3], Message(MessageKind.VoteReply)),
        ["only to its leader"] = group => Send(group[3], Message(MessageKind.AppendReply)),
        ["only flushed entries"] = group => Send(group[3], Reply(match: 4, last: 4)),
        ["only entries that match"] = group => Send(group[3], Reply(match: 3, last: 2)),
        ["reports the follower's abstention"] = group => Send(Quarantined(group[3]), Reply(match: 3, last: 3)),
        ["commits only entries in"] = group => group[1].Core.CheckLeaderCommit(new(4)),
        ["of its own term"] = group => group[1].Core.CheckLeaderCommit(new(1)),
        ["confirms a read"] = group => group[2].Core.CompleteRead(new ReadState(1, new LogIndex(1))),
        ["read index is committed"] = group => group[1].Core.CompleteRead(new ReadState(1, new LogIndex(4))),
        ["term never decreases"] = group => group[1].Core.BecomeFollower(new(1), BrokerId.None),
        ["follow itself"] = group => group[2].Core.BecomeFollower(Current, new(2)),
        ["leader does not campaign"] = group => group[1].Core.BecomeCandidate(forced: false),
        ["tail does not campaign"] = group => Quarantined(group[3]).Core.BecomeCandidate(forced: true),
        ["Only a candidate becomes"] = group => group[2].Core.BecomeLeader(byAll: false),
        ["own vote is durable"] = group => Win(group[2], flushes: false),
        ["no entry of a later term"] = group => Win(WithEntry(group[2], term: 9), flushes: true),
        ["after its match index"] = group => group[1].Core.CheckProgress(new(3), new(3)),
        ["at most the end"] = group => group[1].Core.CheckProgress(new(3), new(5)),
        ["has entered becomes durable"] = group => group[1].Core.HardStatePersisted(new(new(3), BrokerId.None)),
        ["flushed index is in the log"] = group => TakeReady(Truncated(group[2])),
        ["whole log is committed"] = group => TakeReady(WithEntry(Asleep(group), term: 2)),
    };

    public static TheoryData<string> Names => [.. Violations.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_violation_throws(string invariant)
    {
        var group = new Group(3);
        group.Elect(2).Core.TransferLeadership(new BrokerId(1));
        group.Tick(2);
        group.Propose(1);
        group.Tick(4);
        Assert.Equal((Current, new LogIndex(3)), (group[1].Core.CurrentTerm, group[3].Core.CommitIndex));

        var violation = Assert.Throws<RaftInvariantException>(() => Violations[invariant](group));

        Assert.Contains(invariant, violation.Message, StringComparison.Ordinal);
    }

    private static RaftMessage Message(MessageKind kind, int to = 2) =>
        new() { Kind = kind, From = new(1), To = new(to), Term = Current };

    private static RaftMessage Append(int previous, int last) => Message(MessageKind.Append) with
    {
        PrevIndex = new(previous),
        PrevTerm = Current,
        LastIndex = new(last),
        EntriesTerm = Current,
    };

    private static RaftMessage Reply(int match, int last) =>
        Message(MessageKind.AppendReply, to: 1) with { Match = new(match), LastIndex = new(last) };

    private static void Send(Node node, RaftMessage message) => node.Core.Send(message);

    private static void TakeReady(Node node) => node.Core.TakeReady(new Ready());

    private static void Win(Node node, bool flushes)
    {
        node.Input(() => node.Core.BecomeCandidate(forced: true));
        if (flushes)
            node.SaveHardState();
        node.Core.BecomeLeader(byAll: false);
    }

    private static Node Quarantined(Node node)
    {
        node.Core.Quarantine();
        return node;
    }

    private static Node WithEntry(Node node, int term)
    {
        node.Log.Append(new TestEntry(new(term), 99));
        return node;
    }

    private static Node Truncated(Node node)
    {
        node.Log.TruncateFrom(node.Log.LastIndex);
        return node;
    }

    private static Node Asleep(Group group)
    {
        foreach (Node node in group.Nodes)
            node.MaySleep = true;
        group.TickUntil(() => group[1].Core.IsAsleep);
        return group[1];
    }
}
