using Broker.Model;
using Broker.Server.Budgets;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Share;

namespace Broker.Server.Groups.State;

/// <summary>
/// The state of one __consumer_offsets partition, which is the latest record of each key: every group's classic
/// metadata or members, and its offsets. Not thread-safe.
/// </summary>
internal sealed class GroupTable
{
    private static readonly SortedList<TopicPartition, CommittedOffset> NoOffsets = new(ByTopic.Order);

    private readonly SortedDictionary<string, Group> _groups = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, ShareGroup> _shares = new(StringComparer.Ordinal);
    private string _lastTopic = "";

    /// <summary>Gets a group, and its changes to <see cref="GroupBytes"/> and <see cref="MemberBytes"/>.</summary>
    public event Action<string, long, long>? Resized;

    /// <summary>The groups that have metadata or offsets, sorted by id.</summary>
    public IReadOnlyCollection<string> Ids => _groups.Keys;

    /// <summary>Sorted by id.</summary>
    public IReadOnlyCollection<ShareGroup> ShareGroups => _shares.Values;

    /// <summary>The offsets of open transactions.</summary>
    public PendingOffsets Pending { get; } = new();

    /// <summary>The estimated size of the groups and their offsets, which outlive the members.</summary>
    public long GroupBytes { get; private set; }

    public long MemberBytes { get; private set; }

    public bool Contains(string group) => _groups.ContainsKey(group);

    public long MemberBytesOf(string group) => _groups.GetValueOrDefault(group)?.MemberBytes ?? 0;

    public StoredGroup? MetadataOf(string group) => _groups.GetValueOrDefault(group)?.Metadata;

    /// <summary>Null unless the id names a consumer protocol group.</summary>
    public ConsumerGroup? ConsumerOf(string group) => _groups.GetValueOrDefault(group)?.Consumer;

    public ShareGroup? ShareOf(string group) => _groups.GetValueOrDefault(group)?.Share;

    /// <summary>Sorted by topic and partition.</summary>
    public IReadOnlyDictionary<TopicPartition, CommittedOffset> OffsetsOf(string group) =>
        _groups.GetValueOrDefault(group)?.Offsets ?? NoOffsets;

    public void Apply(GroupRecord record)
    {
        switch (record)
        {
            case PendingOffset pending:
                Pending.Add(pending);
                break;
            case TransactionEnded ended:
                foreach (OffsetRecord committed in Pending.End(ended.Producer, ended.IsCommit))
                    Set(committed);
                break;
            case OffsetRecord offset:
                Pending.Override(offset);
                Set(offset);
                break;
            default:
                Set(record);
                break;
        }
    }

    /// <summary>
    /// The records that rebuild this table, without the pending offsets. Equal tables yield equal sequences.
    /// </summary>
    public IEnumerable<GroupRecord> Records()
    {
        foreach ((string id, Group group) in _groups)
        {
            if (group.Metadata is { } metadata)
                yield return new GroupMetadataRecord(id, metadata);
            foreach (ConsumerGroupRecord consumer in group.Consumer is { } known ? Changes.Of(known) : [])
                yield return consumer;
            foreach (ShareRecord record in group.Share is { } share ? ShareRecord.Between(new(id), share) : [])
                yield return record;
            foreach ((TopicPartition partition, CommittedOffset offset) in group.Offsets)
                yield return new OffsetRecord(id, partition, offset);
        }
    }

    public void Clear()
    {
        foreach ((string id, Group group) in _groups)
            Resize(id, group, -group.Bytes, -group.MemberBytes);
        _groups.Clear();
        _shares.Clear();
        Pending.Clear();
    }

    /// <summary>The size of the part of a group that a record replaces.</summary>
    private static (long Group, long Members) SizeOf(Group group, GroupRecord record) => record switch
    {
        OffsetRecord { Partition: var key } =>
            (GroupSizes.Offset(record.Group, key, group.Offsets.GetValueOrDefault(key)), 0),
        GroupMetadataRecord when group.Metadata?.Metadata is { } classic =>
            (StateBudget.SizeOf(classic.ProtocolType), GroupSizes.Classic(classic)),
        MemberRecord { Member: var id } when group.Consumer is { Members: { IsEmpty: false } members } =>
            (0, GroupSizes.Active + GroupSizes.Consumer(record.Group, members.GetValueOrDefault(id))),
        TopicsRecord => (0, GroupSizes.Names(group.Consumer?.Topics.Keys)),
        TopologyRecord => (GroupSizes.Topology(group.Consumer?.Topology), 0),
        StreamsStateRecord => (0, StateBudget.SizeOf(group.Consumer?.Streams.ShutdownRequester)),
        ShareRecord.OfGroup => (GroupSizes.Names(group.Share?.Topics), 0),
        ShareRecord.OfMember { Id: var id } when group.Share is { Members: { IsEmpty: false } members } =>
            (0, GroupSizes.Active + GroupSizes.Share(record.Group, members.GetValueOrDefault(id))),
        ShareRecord.OfAssignment { Id: var id } when group.Share?.Assignments.GetValueOrDefault(id) is { } assigned =>
            (0, (long)assigned.Partitions.Count * GroupSizes.AssignedPartition),
        _ => (0, 0),
    };

    private void Set(GroupRecord record)
    {
        if (!_groups.TryGetValue(record.Group, out Group? group))
        {
            _groups.Add(record.Group, group = new Group());
            Resize(record.Group, group, GroupSizes.Group(record.Group), 0);
        }

        (long Group, long Members) before = SizeOf(group, record);
        switch (record)
        {
            case OffsetRecord { Offset: { } offset } committed:
                // Each decoded record has its own copy of the topic name.
                if (_lastTopic != committed.Partition.Topic)
                    _lastTopic = committed.Partition.Topic;
                group.Offsets[new TopicPartition(_lastTopic, committed.Partition.Partition)] = offset;
                break;
            case OffsetRecord gone:
                group.Offsets.Remove(gone.Partition);
                if (group.Offsets.Count < group.Offsets.Capacity / 3)
                    group.Offsets.TrimExcess();
                break;
            case GroupMetadataRecord metadata:
                group.Metadata = metadata.Stored;
                break;
            case ConsumerGroupRecord consumer:
                ConsumerGroup changed = consumer.ApplyTo(group.Consumer ?? new ConsumerGroup(record.Group));
                group.Consumer = changed.IsBlank ? null : changed;
                break;
            case ShareRecord share:
                ShareGroup updated = share.ApplyTo(group.Share ?? new ShareGroup(record.Group));
                group.Share = updated.Exists ? updated : null;
                if (updated.Exists)
                    _shares[record.Group] = updated;
                else
                    _shares.Remove(record.Group);
                break;
        }

        (long Group, long Members) after = SizeOf(group, record);
        Resize(record.Group, group, after.Group - before.Group, after.Members - before.Members);
        if (group is { Metadata: null, Consumer: null, Share: null, Offsets.Count: 0 })
        {
            _groups.Remove(record.Group);
            Resize(record.Group, group, -GroupSizes.Group(record.Group), 0);
        }
    }

    private void Resize(string id, Group group, long bytes, long memberBytes)
    {
        if (bytes == 0 && memberBytes == 0)
            return;
        (GroupBytes, MemberBytes) = (GroupBytes + bytes, MemberBytes + memberBytes);
        (group.Bytes, group.MemberBytes) = (group.Bytes + bytes, group.MemberBytes + memberBytes);
        Resized?.Invoke(id, bytes, memberBytes);
    }

    private sealed class Group
    {
        public long Bytes { get; set; }

        public long MemberBytes { get; set; }

        public StoredGroup? Metadata { get; set; }

        public ConsumerGroup? Consumer { get; set; }

        public ShareGroup? Share { get; set; }

        public SortedList<TopicPartition, CommittedOffset> Offsets { get; } = new(ByTopic.Order);
    }
}
