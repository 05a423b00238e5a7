using System.Text;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Messaging.Messages;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services.Exchanges;

namespace Broker.Server.Messaging.Channels;

/// <summary>Publishes dead letters through their queue's dead-letter exchange, at least once. Thread-safe.</summary>
internal sealed class DeadLetterRouter(
    Router router, TopologyService topology, QueueDirectory queues, FlowMonitor monitor)
{
    private const int MaxPauseMs = 1000;
    private const int MaxBytesInFlight = 2 << 20;

    private ExchangeTopology Topology => router.Leaders.Cluster.Image.Topology;

    /// <inheritdoc cref="DeadLetterSender.Republish"/>
    public async Task<string?> SendAsync(ExchangeLetters letters)
    {
        var self = CallContext.OfBroker(router.Leaders.Cluster.Self, CancellationToken.None);
        List<(Destination Target, OutgoingRecord Record)> copies;
        try
        {
            await topology.RefreshAsync(self);
            if (Topology.FindQueue(new(letters.Queue)) is not { } queue)
                return "The queue was deleted.";
            copies = await router.Decompression.RunAsync(() => Route(queue, letters));
        }
        catch (Exception failure) when (failure is ReplyException or ProtocolException or OperationCanceledException)
        {
            return failure.Message;
        }

        using ICallerSession session = router.Open(self);
        int width = Math.Max(1, MaxBytesInFlight / letters.Batches.Sum(each => each.Batch.Length));
        for (int attempt = 0; ; attempt++)
        {
            List<(Destination Target, OutgoingRecord Record, RouteError Error)> failed = [];
            foreach (var targets in copies.GroupBy(each => each.Target, each => each.Record).Chunk(width))
            {
                foreach (var write in Array.ConvertAll(targets, same => WriteAsync(session, same.Key, [.. same])))
                    failed.AddRange(await write);
            }

            copies = failed.ConvertAll(each => (each.Target, each.Record));
            string? cause = failed is [var (target, _, error), ..]
                ? $"The dead-letter exchange cannot write to '{target.Name}': {error.Message}"
                : null;
            if (cause is null || !letters.Retries(cause)
                || !await router.Leaders.PauseAsync(attempt + 5, long.MaxValue, MaxPauseMs))
            {
                return cause;
            }
        }
    }

    private static string? HeaderOf(IncomingRecord record, string name)
    {
        string? found = null;
        foreach (RecordHeaderView header in record.Headers)
            found = Ascii.Equals(header.Key, name) ? Encoding.UTF8.GetString(header.Value) : found;
        return found;
    }

    /// <summary>Returns the copies that must be repeated.</summary>
    private async Task<IEnumerable<(Destination, OutgoingRecord, RouteError)>> WriteAsync(
        ICallerSession session, Destination target, OutgoingRecord[] records) =>
        records.Zip(await session.ProduceAsync(target, records), (record, result) => (record, result.Error))
            .Where(each => each.Error is not null && !queues.IsGone(target, each.Error))
            .Select(each => (target, each.record, each.Error!));

    private List<(Destination, OutgoingRecord)> Route(QueueDeclaration queue, ExchangeLetters letters)
    {
        List<(Destination, OutgoingRecord)> copies = [];
        using var reader = new RecordBatchReader(4 * router.Options.Own.Resources.DecompressionBytes);
        foreach ((byte[] batch, string? reason) in letters.Batches)
        {
            reader.Open(batch);
            while (reader.TryRead(out RecordView view))
            {
                // The queue has counted a letter without content as lost.
                var record = IncomingRecord.Of(view, 0);
                if (reason is not null || HeaderOf(record, QueueHeaders.DeadLetterOmitted) is null)
                    copies.AddRange(Route(queue, record, reason ?? HeaderOf(record, QueueHeaders.DeadLetterReason)!));
            }
        }

        return copies;
    }

    private IEnumerable<(Destination, OutgoingRecord)> Route(QueueDeclaration queue, IncomingRecord dead, string reason)
    {
        long now = router.Leaders.Deadlines.Time.GetUtcNow().ToUnixTimeSeconds();
        BasicMessage message = DeathHistory.Add(BasicRecord.Read(dead, queue.Name), queue, reason, now);
        var properties = BasicProperties.Parse(message.Properties);
        FieldTable headers = properties.Headers!.Value.With("BCC", message.HiddenKeys);
        RouteTarget[] targets = topology.RouteDeadLetter(queue, message.RoutingKey, headers);
        if (targets.Length == 0 && queue.Arguments["x-dead-letter-strategy"].AsText == "at-least-once")
        {
            throw new ReplyException(
                ReplyCode.NotFound,
                $"Exchange '{message.Exchange}' routes '{message.RoutingKey}' to no queue. Bind one.");
        }

        if (Topology.FindExchange(queue.VirtualHost, message.Exchange) is null)
            monitor.ReportLoss("a queue's dead-letter exchange does not exist; declare it");
        targets = Array.FindAll(targets, each => each.Queue is null || !DeathHistory.IsCycle(headers, each.Queue.Name));
        monitor.Count(targets.Length == 0 ? FlowEvent.Discarded : FlowEvent.Republished);
        OutgoingRecord record = BasicRecord.Write(message, properties) with { Key = dead.Key };
        return targets.Select(QueueDirectory.DestinationOf)
            .Select(target => (target, BasicRecord.For(target, record, message.RoutingKey)));
    }
}
