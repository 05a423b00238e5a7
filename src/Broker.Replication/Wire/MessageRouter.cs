using System.Collections.Concurrent;
using Broker.Model;
using Broker.Raft;
using MessagePack;

namespace Broker.Replication;

/// <summary>
/// Routes received frames to the groups' mailboxes: validates the messages and their entries, and wakes each owner
/// loop once per frame. An invalid message closes its connection. Runs on the receive loops.
/// </summary>
internal sealed class MessageRouter(
    PeerMesh mesh, PeerMemory memory, MessageValidator validator, StallMonitor stalls, Action<ReplicaEvent> tellAll)
    : IPeerMessageReceiver
{
    [ThreadStatic]
    private static List<OwnerLoop>? _loopsOfThread;

    private readonly ConcurrentDictionary<PartitionId, GroupOwner> _owners = new();
    private readonly BrokerId _self = mesh.Self.Broker;
    private readonly Lock _gate = new();
    private readonly EarlyMessages _early = new();

    /// <summary>Starts routing messages to the group, and delivers a vote request that arrived early.</summary>
    public void Add(GroupOwner owner)
    {
        GroupMessage? early;
        lock (_gate)
        {
            _owners[owner.Id] = owner;
            early = _early.Take(owner.Id);
        }

        if (early is { } message)
            owner.Loop.Post(ReplicaEvent.Received(owner, message, null));
    }

    public void Remove(PartitionId group) => _owners.TryRemove(group, out _);

    public void Received(PeerIdentity from, in ReceivedFrame frame)
    {
        try
        {
            if (frame.Kind == PeerFrameKind.Entries)
                Entries(from, frame);
            else if (frame.Kind == PeerFrameKind.Beat)
                Beat(from, frame.Header.Span);
            else
                Messages(from, frame);
        }
        finally
        {
            frame.Release();
        }
    }

    public void SessionChanged(PeerIdentity from) => tellAll(ReplicaEvent.PeerLost(from.Broker));

    private void Beat(PeerIdentity from, ReadOnlySpan<byte> header)
    {
        stalls.PeerReported(from.Broker, BeatCodec.Read(header));
        if (mesh.BeatReceived(from, header))
            tellAll(ReplicaEvent.Beat(from.Broker));
    }

    private void Messages(PeerIdentity from, in ReceivedFrame frame)
    {
        var reader = new MessagePackReader(frame.Header);
        List<OwnerLoop> loops = _loopsOfThread ??= [];
        try
        {
            while (!reader.End)
            {
                GroupMessage message = Read(ref reader, from, hasEntries: false);
                if (Find(message) is not { } owner)
                    continue;

                owner.Loop.PostQuietly(ReplicaEvent.Received(owner, message, null));
                if (!loops.Contains(owner.Loop))
                    loops.Add(owner.Loop);
            }
        }
        finally
        {
            foreach (OwnerLoop loop in loops)
                loop.Wake();
            loops.Clear();
        }
    }

    private void Entries(PeerIdentity from, in ReceivedFrame frame)
    {
        var reader = new MessagePackReader(frame.Header);
        GroupMessage message = Read(ref reader, from, hasEntries: true);
        if (Find(message) is not { } owner)
            return;

        if (!memory.TryTake(frame.Buffer.Capacity))
        {
            // The memory budget is full. Deliver the message without its entries, which the leader sends again.
            RaftMessage bare = message.Message with { LastIndex = message.Message.PrevIndex, EntriesTerm = Term.Zero };
            owner.Loop.Post(ReplicaEvent.Received(owner, message with { Message = bare }, null));
            return;
        }

        if (EntryBatch.TryRead(frame, message.Message, validator) is not { } batch)
        {
            memory.Give(frame.Buffer.Capacity);
            throw validator.Report(message.Group, message.Message, "Entries are intact, readable and consecutive");
        }

        owner.Loop.Post(ReplicaEvent.Received(owner, message, batch));
    }

    private GroupMessage Read(ref MessagePackReader reader, PeerIdentity from, bool hasEntries)
    {
        GroupMessage read = GroupMessageCodec.Read(ref reader, from.Broker, _self);
        string? rule = MessageRules.FindBroken(read.Message)
            ?? (read.Message.HasEntries == hasEntries ? null : "A frame has the entries that its message names");
        return rule is null ? read : throw validator.Report(read.Group, read.Message, rule);
    }

    private GroupOwner? Find(in GroupMessage message)
    {
        if (_owners.TryGetValue(message.Group, out GroupOwner? owner))
            return owner;

        lock (_gate)
        {
            if (_owners.TryGetValue(message.Group, out owner))
                return owner;

            _early.Keep(message);
            return null;
        }
    }
}
