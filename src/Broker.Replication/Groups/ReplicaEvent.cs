using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>An item in an owner loop's mailbox. The factory methods show which fields each kind uses.</summary>
internal readonly struct ReplicaEvent
{
    public required ReplicaEventKind Kind { get; init; }

    /// <summary>Null for an event that goes to every group of the loop.</summary>
    public GroupOwner? Target { get; init; }

    public RaftMessage Message { get; init; }

    public bool SenderIsFull { get; init; }

    /// <summary>Entries (of a message), a proposal, or a command.</summary>
    public object? Item { get; init; }

    public HardState Hard { get; init; }

    public DiskReport Report { get; init; }

    public BrokerId Peer { get; init; }

    public static ReplicaEvent Received(GroupOwner target, in GroupMessage message, EntryBatch? entries) => new()
    {
        Kind = ReplicaEventKind.Message,
        Target = target,
        Message = message.Message,
        SenderIsFull = message.SenderIsFull,
        Item = entries,
    };

    public static ReplicaEvent Proposed(GroupOwner target, Proposal proposal) =>
        new() { Kind = ReplicaEventKind.Proposal, Target = target, Item = proposal };

    /// <summary>A broker heartbeat arrived.</summary>
    public static ReplicaEvent Beat(BrokerId peer) => new() { Kind = ReplicaEventKind.Beat, Peer = peer };

    /// <summary>A peer's inbound session has ended, or a new one has begun.</summary>
    public static ReplicaEvent PeerLost(BrokerId peer) => new() { Kind = ReplicaEventKind.PeerLost, Peer = peer };

    /// <summary>The heartbeats of an offline broker have resumed.</summary>
    public static ReplicaEvent PeerReturned(BrokerId peer) =>
        new() { Kind = ReplicaEventKind.PeerReturned, Peer = peer };

    /// <summary>Wakes every group of the loop.</summary>
    public static ReplicaEvent WakeLocally() => new() { Kind = ReplicaEventKind.WakeLocally };

    public static ReplicaEvent Written(GroupOwner target, in DiskReport report) =>
        new() { Kind = ReplicaEventKind.Written, Target = target, Report = report };

    public static ReplicaEvent Saved(GroupOwner target, HardState hard) =>
        new() { Kind = ReplicaEventKind.HardStatePersisted, Target = target, Hard = hard };

    public static ReplicaEvent Command(GroupOwner target, Action<GroupOwner> command) =>
        new() { Kind = ReplicaEventKind.Command, Target = target, Item = command };

    public static ReplicaEvent Request(GroupOwner target, GroupRequest request) =>
        new() { Kind = ReplicaEventKind.Command, Target = target, Item = request };

    public static ReplicaEvent PeerUp(BrokerId peer) => new() { Kind = ReplicaEventKind.PeerUp, Peer = peer };

    public static ReplicaEvent PeerGone(BrokerId peer) => new() { Kind = ReplicaEventKind.PeerGone, Peer = peer };
}
