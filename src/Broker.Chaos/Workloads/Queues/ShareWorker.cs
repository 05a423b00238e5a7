using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Protocol;

namespace Broker.Chaos.Workloads.Queues;

/// <summary>A share group member that handles one job at a time. Without dice, it accepts every job.</summary>
internal sealed class ShareWorker(Stage stage, Random? dice)
{
    private const double ChanceToLeave = 0.005;
    private const double ChanceToAbandon = 0.02;
    private const double ChanceToRenew = 0.1;
    private const double ChanceToRelease = 0.2;
    private const double ChanceToReject = 0.05;
    private const int MaxWorkMilliseconds = 30;
    private static readonly TimeSpan ReceiveTimeout = TimeSpan.FromMilliseconds(500);

    private readonly ClientProcess _process = stage.NewProcess();

    public async Task RunAsync(CancellationToken until)
    {
        await using BrokerClient client = BrokerClient.Create(
            stage.Library.Connection with { RequestTimeout = Jobs.RequestTimeout });
        string group = stage.Names.ShareGroup(Share.Group);
        while (!until.IsCancellationRequested)
        {
            await using var consumer = client.CreateQueueConsumer(new() { GroupId = group });
            consumer.Subscribe(stage.Names.Topic(Share.Topic));
            for (bool stays = true; stays && !until.IsCancellationRequested;)
                stays = await WorkAsync(consumer);
        }
    }

    private bool Happens(double chance) => dice?.NextDouble() < chance;

    /// <summary>False if the worker leaves its group while it holds the job.</summary>
    private async Task<bool> WorkAsync(IQueueConsumer<byte[], byte[]> consumer)
    {
        if (await ReceiveAsync(consumer) is not ({ } job, { } held) || Happens(ChanceToAbandon))
            return true;
        if (Happens(ChanceToLeave))
            return false;
        await Task.Delay(dice?.Next(MaxWorkMilliseconds) ?? 0);
        if (Happens(ChanceToRenew))
            await AcknowledgeAsync(job, held, Jobs.Renew, AckType.Renew);
        (string function, AckType type) = Happens(ChanceToRelease) ? (Jobs.Release, AckType.Release)
            : Happens(ChanceToReject) ? (Jobs.Reject, AckType.Reject)
            : (Jobs.Accept, AckType.Accept);
        await AcknowledgeAsync(job, held, function, type);
        return true;
    }

    private async Task<(Register? Job, IRecordLock? Lock)> ReceiveAsync(IQueueConsumer<byte[], byte[]> consumer)
    {
        (Register? Job, IRecordLock? Lock) received = default;
        await _process.DoAsync(Jobs.Receive, Nothing.Value, async () =>
        {
            try
            {
                if (await consumer.ReceiveAsync(1, ReceiveTimeout) is not [var record])
                    return Nothing.Value;
                received = (new(stage.Keys.KeyOf(record.Partition), RecordValue.Read(record.Value)), record.Lock);
                return received.Job;
            }
            catch (Exception e) when (e is RequestException or UnreachableException or ProtocolException)
            {
                throw new InDoubtException(e.Message, e is ProtocolException ? new InvalidDataException() : e);
            }
        });
        return received;
    }

    private Task<OperationType> AcknowledgeAsync(Register job, IRecordLock held, string function, AckType type) =>
        _process.DoAsync(function, job, async () => await held.AcknowledgeAsync(type) switch
        {
            AckResult.Confirmed => job,
            AckResult.Unknown => throw new InDoubtException("the leader or the connection failed"),
            var result => throw new RefusedException($"{result}"),
        });
}
