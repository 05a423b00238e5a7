using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Client;

namespace Broker.Chaos.Workloads.Queues;

/// <summary>A share group member that handles one job at a time. Without dice, it accepts every job.</summary>
internal sealed class ShareWorker(Stage stage, Random? dice)
{
    private const double ChanceToLeave = 0.005;
    private const double ChanceToAbandon = 0.02;
    private const double ChanceToRenew = 0.1;
    private const double ChanceToRelease = 0.2;
    private const double ChanceToReject = 0.05;
    private const double ChanceToAbort = 0.15;
    private const int MaxWorkMilliseconds = 30;
    private static readonly TimeSpan ReceiveTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromSeconds(10);

    private readonly ClientProcess _process = stage.NewProcess();

    /// <summary>If set, jobs are accepted in transactions that write their results.</summary>
    public string? TransactionalId { get; init; }

    public async Task RunAsync(CancellationToken until)
    {
        await using BrokerClient client = BrokerClient.Create(
            stage.Library.Connection with { RequestTimeout = Jobs.RequestTimeout });
        await using IBrokerProducer<byte[], byte[]>? producer = TransactionalId is null
            ? null
            : client.CreateProducer<byte[], byte[]>(
                new() { TransactionalId = TransactionalId, TransactionTimeout = TransactionTimeout });
        string topic = stage.Names.Topic(Share.Topic);
        while (!until.IsCancellationRequested)
        {
            await using IQueueReceiver receiver = stage.Library.Links?.CreateReceiver(topic) ?? Subscribe();
            for (bool stays = true; stays && !until.IsCancellationRequested;)
                stays = await WorkAsync(receiver, producer) && !receiver.IsSpent;
        }

        SdkReceiver Subscribe()
        {
            // The worker renews locks itself, and the lock of a job that it abandons must expire without
            // holding up its other jobs.
            var consumer = client.CreateQueueConsumer(
                new() { GroupId = Share.GroupOf(stage), AutoRenewFor = TimeSpan.Zero, IsolateLastDelivery = false });
            consumer.Subscribe(topic);
            return new SdkReceiver(consumer);
        }
    }

    private bool Happens(double chance) => dice?.NextDouble() < chance;

    /// <summary>False if the worker leaves its group while it holds the job.</summary>
    private async Task<bool> WorkAsync(IQueueReceiver receiver, IBrokerProducer<byte[], byte[]>? producer)
    {
        if (await ReceiveAsync(receiver) is not ({ } job, { } held) || Happens(ChanceToAbandon))
            return true;
        if (Happens(ChanceToLeave))
            return false;
        await Task.Delay(dice?.Next(MaxWorkMilliseconds) ?? 0);
        if (Happens(ChanceToRenew) && receiver.CanRenew)
            await AcknowledgeAsync(job, held, Jobs.Renew, AckType.Renew);
        (string function, AckType type) = Happens(ChanceToRelease) ? (Jobs.Release, AckType.Release)
            : Happens(ChanceToReject) ? (Jobs.Reject, AckType.Reject)
            : (Jobs.Accept, AckType.Accept);
        if (producer is null || type != AckType.Accept)
        {
            await AcknowledgeAsync(job, held, function, type);
            return true;
        }

        await _process.DoAsync(Jobs.Process, job, async () =>
        {
            await JobResults.ProcessAsync(stage, producer, job, held.Lock!, commit: !Happens(ChanceToAbort));
            return job;
        });
        return true;
    }

    private async Task<(Register? Job, HeldJob? Lock)> ReceiveAsync(IQueueReceiver receiver)
    {
        (Register? Job, HeldJob? Lock) received = default;
        await _process.DoAsync(Jobs.Receive, Nothing.Value, async () =>
        {
            if (await receiver.ReceiveAsync(ReceiveTimeout) is not { } held)
                return Nothing.Value;
            received = (new(stage.Keys.KeyOf(held.Partition), held.Value), held);
            return received.Job;
        });
        return received;
    }

    private Task<OperationType> AcknowledgeAsync(Register job, HeldJob held, string function, AckType type) =>
        _process.DoAsync(function, job, async () => await held.AcknowledgeAsync(type) switch
        {
            AckResult.Confirmed => job,
            AckResult.Unknown => throw new InDoubtException("the outcome was not confirmed"),
            var result => throw new RefusedException($"{result}"),
        });
}
