using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Simulation.Clients.Queues;
using Broker.Simulation.Invariants.Clients;

namespace Broker.Simulation.Clients;

/// <summary>Checks lookups by timestamp and by leader epoch against the batches that consumers have read.</summary>
internal sealed class LookUpClient(KafkaClient client, Func<PartitionLedger?> choose, Func<bool> isOver)
{
    private const long MaxTimestamp = -3;

    public int Checked { get; private set; }

    public async Task RunAsync()
    {
        while (!isOver())
        {
            await client.PauseAsync(30);
            if (choose() is not { Seen.Count: > 0, Topic.IsRetained: false } partition
                || await FindLeaderAsync(partition) is not { } leader)
            {
                continue;
            }

            SeenBatch[] seen = [.. partition.Seen.Values];
            int sample = client.Random.Next(seen.Length);
            bool isServed = client.Random.Next(3) switch
            {
                0 => await FindAsync(leader, partition, seen, seen[..(sample + 1)].Max(batch => batch.MaxTimestamp)),
                1 => await FindAsync(leader, partition, seen, MaxTimestamp),
                _ => await FindEpochEndAsync(leader, partition, seen, seen[sample]),
            };
            if (isServed)
                Checked++;
            else
                client.Forget(partition.Id);
        }
    }

    private static IEnumerable<SeenBatch> Kept(PartitionLedger partition, SeenBatch[] seen) =>
        seen.Where(batch => !partition.Topic.IsGoing && !partition.MayLack(batch.BaseOffset));

    private async Task<BrokerId?> FindLeaderAsync(PartitionLedger partition)
    {
        if (client.LeaderOf(partition.Id).Leader == BrokerId.None)
            await client.FindTopicAsync(partition.Topic.Name);
        return client.LeaderOf(partition.Id).Leader is var leader && leader != BrokerId.None ? leader : null;
    }

    private async Task<bool> FindAsync(BrokerId leader, PartitionLedger partition, SeenBatch[] seen, long timestamp)
    {
        var request = new ListOffsetsRequest();
        ListOffsetsRequest.ListOffsetsTopic topic = request.Topics.Add();
        topic.Name = partition.Topic.Name;
        ListOffsetsRequest.ListOffsetsPartition wanted = topic.Partitions.Add();
        (wanted.PartitionIndex, wanted.Timestamp, wanted.CurrentLeaderEpoch) = (partition.Id.Index, timestamp, -1);
        ListOffsetsResponse? response = await client.TryAskAsync(leader, request, 7);
        if (response?.Topics[0].Partitions[0] is not { } found)
            return false;
        if (found.ErrorCode == ErrorCode.CorruptMessage && !partition.Topic.IsGoing)
            client.Complain($"a lookup in {partition} meets a corrupt or missing object");
        if (found.ErrorCode != ErrorCode.None)
            return false;

        foreach (SeenBatch batch in Kept(partition, seen))
        {
            bool isPassed = found.Offset < 0 || batch.NextOffset.Value <= found.Offset;
            bool isBetter = timestamp == MaxTimestamp
                ? batch.MaxTimestamp > found.Timestamp
                : batch.MaxTimestamp >= timestamp && isPassed;
            bool holdsIt = batch.BaseOffset.Value <= found.Offset && !isPassed;
            if (isBetter || (holdsIt && (batch.Epoch != found.LeaderEpoch || batch.MaxTimestamp < found.Timestamp)))
            {
                client.Complain(
                    $"timestamp {timestamp} in {partition} gives offset {found.Offset} at {found.Timestamp} in epoch "
                    + $"{found.LeaderEpoch}, but {batch} has {batch.MaxTimestamp}");
            }
        }

        return true;
    }

    private async Task<bool> FindEpochEndAsync(
        BrokerId leader, PartitionLedger partition, SeenBatch[] seen, SeenBatch sample)
    {
        var request = new OffsetForLeaderEpochRequest();
        var topic = request.Topics.Add();
        topic.Topic = partition.Topic.Name;
        var wanted = topic.Partitions.Add();
        (wanted.Partition, wanted.LeaderEpoch) = (partition.Id.Index, sample.Epoch);

        // A deposed leader that has not seen the later epochs refuses this.
        wanted.CurrentLeaderEpoch = Math.Max(client.LeaderOf(partition.Id).Epoch, seen[^1].Epoch);
        OffsetForLeaderEpochResponse? response = await client.TryAskAsync(leader, request, 4);
        if (response?.Topics[0].Partitions[0] is not { ErrorCode: ErrorCode.None } end)
            return false;

        if (!Kept(partition, [sample]).Any())
            return true;
        foreach (SeenBatch batch in Kept(partition, seen))
        {
            if ((batch.Epoch <= sample.Epoch) != (batch.NextOffset.Value <= end.EndOffset))
                client.Complain($"epoch {sample.Epoch} of {partition} ends at {end.EndOffset}, but it has {batch}");
        }

        return true;
    }
}
