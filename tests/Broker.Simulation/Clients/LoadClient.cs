using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Simulation.Clients;

/// <summary>Writes enough to one partition to exhaust a limited link. Its records are not verified.</summary>
internal sealed class LoadClient(KafkaClient client, string topic, PartitionId partition, Func<bool> isOver)
{
    public const int BatchBytes = 24 << 10;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public async Task RunAsync()
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(client.Time.GetUtcNow().ToUnixTimeMilliseconds(), null, new byte[BatchBytes]);
        byte[] records = batch.Build().ToArray();
        while (!isOver())
        {
            Task pause = Task.Delay(Pause, client.Time);
            var request = new ProduceRequest { Acks = -1, TimeoutMs = 1500 };
            request.TopicData.Add(
                new() { Name = topic, PartitionData = { new() { Index = partition.Index, Records = records } } });
            if (client.LeaderOf(partition).Leader == BrokerId.None)
                await FindLeaderAsync();
            BrokerId leader = client.LeaderOf(partition).Leader;
            ProduceResponse? response = leader == BrokerId.None ? null : await client.TryAskAsync(leader, request, 9);
            if (response?.Responses[0].PartitionResponses[0].ErrorCode != ErrorCode.None)
                client.Forget(partition);
            await pause;
        }
    }

    private async Task FindLeaderAsync()
    {
        try
        {
            await client.DescribeAsync(topic, client.AnyBroker());
        }
        catch (LinkLostException)
        {
            // The broker is restarting. The next round picks another.
        }
    }
}
