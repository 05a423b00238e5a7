using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Consuming;

/// <summary>Asks a partition's leader to let it begin later.</summary>
internal sealed class RecordDeletion(ClientOptions options, ConnectionPool pool, MetadataCache metadata)
{
    private const long ToHighWatermark = -1;

    private readonly LeaderWatch _leaders = new(options, pool, metadata);

    public async Task<Offset> DeleteAsync(
        TopicPartition partition, Offset? before, bool overridesProtection, CancellationToken token)
    {
        string refused = $"records of {partition} were not deleted";
        Backoff backoff = new(options);
        long giveUp = Deadlines.After(options, options.OperationTimeout);
        while (true)
        {
            ClusterSnapshot snapshot = await metadata.GetAsync(partition.Topic, token).ConfigureAwait(false);
            bool isThere = snapshot.Topics.TryGetValue(partition.Topic, out TopicSnapshot? topic)
                && (uint)partition.Partition < (uint)topic.Leaders.Length;
            if (!isThere)
            {
                throw new RequestException(ErrorCode.UnknownTopicOrPartition, refused);
            }

            (ErrorCode code, Offset start) =
                await TryAsync(snapshot, partition, before, overridesProtection, token).ConfigureAwait(false);
            if (code == ErrorCode.None)
            {
                return start;
            }

            if (!MayRepeat(code, before) || Deadlines.HasPassed(options, giveUp))
            {
                throw new RequestException(code, code == ErrorCode.RequestTimedOut
                    ? $"records of {partition} may or may not have been deleted"
                    : refused);
            }

            options.ReportWait($"partition {partition}", code);
            await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
            await metadata.RefreshThroughOutageAsync(giveUp, token).ConfigureAwait(false);
        }
    }

    // To delete up to an offset once more changes nothing. Up to the end of then and of now is not the same.
    private static bool MayRepeat(ErrorCode code, Offset? before) =>
        Retriable.Is(code) && (before is not null || code != ErrorCode.RequestTimedOut);

    private async Task<(ErrorCode Code, Offset Start)> TryAsync(
        ClusterSnapshot snapshot, TopicPartition partition, Offset? before, bool overridesProtection,
        CancellationToken token)
    {
        if (snapshot.AddressOfLeader(partition) is not { } address)
        {
            return (ErrorCode.LeaderNotAvailable, default);
        }

        DeleteRecordsRequest request = new()
        {
            TimeoutMs = (int)(options.RequestTimeout.TotalMilliseconds * 0.8),
            OverridesProtection = overridesProtection,
        };
        DeleteRecordsRequest.DeleteRecordsTopic topic = request.Topics.Add();
        topic.Name = partition.Topic;
        DeleteRecordsRequest.DeleteRecordsPartition asked = topic.Partitions.Add();
        asked.PartitionIndex = partition.Partition;
        asked.Offset = before?.Value ?? ToHighWatermark;
        bool sent = false;
        try
        {
            DeleteRecordsResponse response = await _leaders
                .WaitAsync(
                    address,
                    [partition],
                    TimeSpan.Zero,
                    async giveUp =>
                    {
                        BrokerConnection connection = await pool.GetAsync(address, giveUp).ConfigureAwait(false);
                        sent = true;
                        return await connection.SendAsync(request, options.RequestTimeout, giveUp)
                            .ConfigureAwait(false);
                    },
                    token)
                .ConfigureAwait(false);
            DeleteRecordsResponse.DeleteRecordsPartitionResult result = response.Topics.Single().Partitions.Single();
            return (result.ErrorCode, new Offset(result.LowWatermark));
        }
        catch (UnreachableException)
        {
            return (sent ? ErrorCode.RequestTimedOut : ErrorCode.LeaderNotAvailable, default);
        }
    }
}
