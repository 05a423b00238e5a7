using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Producing;

/// <summary>
/// Places records again whose topic was recreated without their partition. No log has them, because the old topic is
/// gone. Guarded by the lock of <see cref="RecordAdmission"/>, so that no later record overtakes them.
/// </summary>
/// <param name="waiting">The partitions that have records which wait for buffer space, and so are in no batch.</param>
internal sealed class Relocation(BatchQueues queues, Partitioner partitioner, ICollection<TopicPartition> waiting)
{
    private readonly HashSet<string> _unsettled = [];
    private ClusterSnapshot? _checked;

    /// <summary>Whether the topic can take new records. It costs nothing while the metadata is unchanged.</summary>
    public bool IsSettled(string topic, ClusterSnapshot cluster)
    {
        if (cluster != _checked || _unsettled.Count > 0)
            Run(cluster);
        return _unsettled.Count == 0 || !_unsettled.Contains(topic);
    }

    public void Run(ClusterSnapshot cluster)
    {
        _unsettled.Clear();
        _checked = cluster;
        _unsettled.UnionWith(
            from place in waiting
            where cluster.Topics.GetValueOrDefault(place.Topic)?.Leaders.Length <= place.Partition
            select place.Topic);
        foreach ((TopicPartition old, ProducerBatch batch) in queues.TakeOrphans(cluster, _unsettled))
        {
            HashSet<Task<Exception?>> successors =
                [.. batch.Decode().Select(record => Place(record with { Topic = old.Topic }, old, cluster))];

            // The bytes stay reserved in their old place, so that nothing has to wait here.
            _ = batch.FollowAsync(successors).ContinueWith(
                _ => queues.Release(old, batch.ReservedBytes), CancellationToken.None, default, TaskScheduler.Default);
        }
    }

    private Task<Exception?> Place(OutgoingRecord record, TopicPartition old, ClusterSnapshot cluster)
    {
        TopicSnapshot topic = cluster.Topics[old.Topic];
        try
        {
            int partition = record.Partition ?? partitioner.Choose(record, topic, size: 0, cluster);
            if ((uint)partition >= (uint)topic.Leaders.Length)
            {
                throw new RequestException(
                    ErrorCode.UnknownTopicOrPartition, "the partition is gone",
                    $"the topic was recreated with {CountText.Of(topic.Leaders.Length, "partition")}")
                    .ForWrite(old, mayBeWritten: false);
            }

            ProducerBatch batch = queues.Append(new(old.Topic, partition), record, size: 0, topic.Id);
            partitioner.Appended(batch);
            return batch.Done;
        }
        catch (Exception e)
        {
            queues.RecordFailure(e, record.IsPosted);
            OutgoingRecord.Fail(record.Ack, e);
            record.Call?.Fail(record.IndexInCall, e, null);
            return Task.FromResult<Exception?>(e);
        }
    }
}
