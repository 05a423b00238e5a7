using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Consuming;

/// <summary>
/// The incremental fetch session with one broker (KIP-227). Its requests list only the partitions that have changed.
/// One request is in flight at a time. Guarded by the consumer state's lock.
/// </summary>
internal sealed class FetchSession(int maxPartitionBytes)
{
    /// <summary>A smaller fetch gains too little to take one of the broker's session slots.</summary>
    private const int MinPartitions = 8;

    private const int OpeningEpoch = 0;
    private const int SessionlessEpoch = -1;

    // The partitions as the broker has them, once it has received the last request.
    private readonly Dictionary<TopicPartition, Entry> _entries = [];
    private readonly Dictionary<TopicId, string> _names = [];
    private int _id;
    private int _epoch;

    /// <summary>Whether the next request can be incremental.</summary>
    public bool IsOpen => _epoch != OpeningEpoch;

    /// <summary>Whether a topic has no id. All requests of the session then use names, even empty ones.</summary>
    public bool UsesNames { get; private set; }

    public string NameOf(TopicId topic) => _names.GetValueOrDefault(topic, "");

    /// <summary>Makes the request fetch exactly these partitions.</summary>
    public void Prepare(FetchRequest request, ClusterSnapshot snapshot, Dictionary<TopicPartition, CursorRequest> parts)
    {
        List<Entry> changed = [];
        foreach (CursorRequest part in parts.Values)
        {
            var entry = Entry.Of(part, snapshot);
            if (_entries.TryGetValue(entry.Partition, out Entry known) && known == entry)
                continue;

            // After a seek or a reassignment, the cursor needs results that the broker would not repeat.
            if (known != default && (known.Part != part || known.Topic != entry.Topic))
                Reset();
            changed.Add(entry);
        }

        if (_epoch == OpeningEpoch)
        {
            _entries.Clear();
            _names.Clear();
            changed = [.. parts.Values.Select(part => Entry.Of(part, snapshot))];
        }

        request.SessionId = _id;
        request.SessionEpoch = _epoch == OpeningEpoch && parts.Count < MinPartitions ? SessionlessEpoch : _epoch;
        Add(request, changed);
        if (_entries.Count > parts.Count)
            Forget(request, [.. _entries.Values.Where(entry => !parts.ContainsKey(entry.Partition))]);
        UsesNames = _names.ContainsKey(TopicId.Empty);
    }

    /// <summary>False if the broker has lost the session. The fetch is then repeated at once, in full.</summary>
    public bool Accept(FetchResponse response)
    {
        if (response.ErrorCode == ErrorCode.None)
        {
            _id = response.SessionId;
            _epoch = _id == 0 ? OpeningEpoch : _epoch == int.MaxValue ? 1 : _epoch + 1;
            return true;
        }

        // Any other error recurs in the full fetch, and is reported then.
        bool wasFull = _epoch == OpeningEpoch;
        _id = response.ErrorCode == ErrorCode.FetchSessionIdNotFound ? 0 : _id;
        Reset();
        return wasFull;
    }

    /// <summary>Makes the request fetch the same partitions as the last, of which only these can have moved.</summary>
    public void Continue(FetchRequest request, ClusterSnapshot snapshot, List<CursorRequest> served)
    {
        (request.SessionId, request.SessionEpoch) = (_id, _epoch);
        IEnumerable<Entry> entries = served.Select(part => Entry.Of(part, snapshot));
        Add(request, [.. entries.Where(entry => _entries[entry.Partition] != entry)]);
    }

    /// <summary>The next request closes this session and opens another.</summary>
    public void Reset() => _epoch = OpeningEpoch;

    // A broker fills a full response in request order, and rotates the partitions of a session itself.
    private void Add(FetchRequest request, List<Entry> entries)
    {
        foreach (var group in entries.OrderBy(e => e.Part.Cursor.LastServed).GroupBy(e => e.Partition.Topic))
        {
            FetchRequest.FetchTopic topic = request.Topics.Add();
            (topic.Topic, topic.TopicId) = (group.Key, group.First().Topic);
            _names[topic.TopicId] = group.Key;
            foreach (Entry entry in group)
            {
                _entries[entry.Partition] = entry;
                FetchRequest.FetchPartition partition = topic.Partitions.Add();
                partition.Partition = entry.Partition.Partition;
                partition.CurrentLeaderEpoch = entry.LeaderEpoch.Value;
                partition.FetchOffset = entry.Offset.Value;
                partition.LastFetchedEpoch = entry.FetchEpoch;
                partition.PartitionMaxBytes = maxPartitionBytes;
            }
        }
    }

    private void Forget(FetchRequest request, Entry[] entries)
    {
        foreach (var group in entries.GroupBy(each => (Name: each.Partition.Topic, Id: each.Topic)))
        {
            FetchRequest.ForgottenTopic topic = request.ForgottenTopicsData.Add();
            (topic.Topic, topic.TopicId) = group.Key;
            foreach (Entry entry in group)
            {
                topic.Partitions.Add(entry.Partition.Partition);
                _entries.Remove(entry.Partition);
            }
        }

        foreach (TopicId unused in _names.Keys.Except(_entries.Values.Select(each => each.Topic)).ToArray())
            _names.Remove(unused);
    }

    private readonly record struct Entry(
        CursorRequest Part, TopicId Topic, Term LeaderEpoch, Offset Offset, int FetchEpoch)
    {
        public TopicPartition Partition => Part.Cursor.Partition;

        public static Entry Of(CursorRequest part, ClusterSnapshot snapshot) => new(
            part, snapshot.Topics[part.Cursor.Partition.Topic].Id, part.Cursor.TriedEpoch, part.Cursor.FetchOffset,
            part.Cursor.FetchEpoch);
    }
}
