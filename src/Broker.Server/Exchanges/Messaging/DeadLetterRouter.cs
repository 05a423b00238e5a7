using System.Globalization;
using System.Text;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Discarding;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>Publishes dead letters through their queue's dead-letter exchange, at least once. Thread-safe.</summary>
internal sealed class DeadLetterRouter(
    Router router, TopologyService topology, QueueDirectory queues, FullTeams fullTeams, FlowMonitor monitor,
    DiscardGate discards)
{
    private const int MaxPauseMs = 1000;
    private const int MaxBytesInFlight = 2 << 20;

    private ClusterImage Image => router.Leaders.Cluster.Image;

    private ExchangeTopology Topology => Image.Topology;

    /// <inheritdoc cref="DeadLetterSender.Republish"/>
    public async Task<string?> SendAsync(ExchangeLetters letters)
    {
        var self = CallContext.OfBroker(router.Leaders.Cluster.Self, CancellationToken.None);
        int width = Math.Max(1, MaxBytesInFlight / letters.Batch.Length);
        using ICallerSession session = router.Open(self);
        List<Letter>? pending = null;
        string? cause = "The queue was deleted.";

        // Each attempt routes again, so that unbinding a target which refuses the letters frees them.
        for (int attempt = 0; Topology.FindQueue(new(letters.Queue)) is { } queue; attempt++)
        {
            try
            {
                if (queue.Settings.DeadLetterExchange is null)
                    return "A policy has removed the dead-letter exchange.";
                await topology.RefreshAsync(self);
                if (letters.Reason is null && RuleResolver.For(Image, queue).DeadLetterTopicName != "")
                    return "A config has replaced the dead-letter exchange with a topic.";
                pending ??= await router.Decompression.RunAsync(() => Decode(queue, letters));

                // A message that its queue has refused was never stored.
                bool mayDiscard = queue.IsTransient || letters.Reason is not null
                    || (discards.Allows(new(queue.Id, 0)) && Topology.FindQueue(queue.Id) == queue);
                var copies = pending.SelectMany(each => Route(queue, each), (letter, target) => (letter, target));
                foreach (var targets in copies.GroupBy(each => each.target, each => each.letter).Chunk(width))
                    await Waiting.AllAsync(targets.Select(same => WriteAsync(session, same.Key, [.. same])));
                Discard(queue, pending.FindAll(each => each is { Error: null, Written.Count: 0 }), mayDiscard);
                foreach (Letter done in pending.Where(each => each.Error is null))
                {
                    int written = done.Written.Count;
                    FlowEvent outcome = written == 0 ? FlowEvent.Discarded : FlowEvent.Republished;
                    if (queue.HoldsDelays)
                        monitor.Count(outcome); // Its exchange counted it when it was published.
                    else
                        monitor.Count(outcome, queue.VirtualHost, queue.Settings.DeadLetterExchange, written);
                }

                pending.RemoveAll(each => each.Error is null);
                cause = pending.FirstOrDefault()?.Error;
            }
            catch (Exception error) when (error is ReplyException or ProtocolException or OperationCanceledException)
            {
                cause = error.Message;
            }

            if (cause is null || !letters.Retries(cause)
                || !await router.Leaders.PauseAsync(attempt + 5, long.MaxValue, MaxPauseMs))
            {
                break;
            }
        }

        if (cause is not null && Topology.FindQueue(new(letters.Queue)) is null)
            monitor.ReportLoss("a queue was deleted while its dead letters waited; keep their targets writable");
        return cause;
    }

    private static string? HeaderOf(IncomingRecord record, string name)
    {
        string? found = null;
        foreach (RecordHeaderView header in record.Headers)
            found = Ascii.Equals(header.Key, name) ? Encoding.UTF8.GetString(header.Value) : found;
        return found;
    }

    private void Discard(QueueDeclaration queue, List<Letter> unrouted, bool isAllowed)
    {
        if (unrouted is [])
            return;

        string exchange = $"'{AuditLog.Escape(queue.Settings.DeadLetterExchange!)}'";
        if (!isAllowed)
        {
            string error = $"Exchange {exchange} routes them to no queue, and deletion is paused: see cluster health.";
            unrouted.ForEach(letter => letter.Error = error);
            return;
        }

        string rule = queue.HoldsDelays
            ? $"delayed exchange {exchange}"
            : JobDiscards.Explain(RuleResolver.For(Image, queue), RuleResolver.Exchange, exchange);
        discards.Log.Add(
            AuditLog.Escape(queue.Topic), DiscardReason.Unroutable, unrouted.Count,
            $"{rule} routes them to no queue, or only in a cycle");
    }

    private List<Letter> Decode(QueueDeclaration queue, ExchangeLetters letters)
    {
        List<Letter> decoded = [];
        MessageKeyCreated? signer = Topology.MessageKey;
        long now = router.Leaders.Deadlines.Time.GetUtcNow().ToUnixTimeSeconds();
        using var reader = new RecordBatchReader(4 * router.Options.Own.Resources.DecompressionBytes);
        reader.Open(letters.Batch);
        while (reader.TryRead(out RecordView view))
        {
            // The queue has counted a letter without content as lost.
            var dead = IncomingRecord.Of(view, 0);
            if (letters.Reason is null && HeaderOf(dead, QueueHeaders.DeadLetterOmitted) is not null)
                continue;
            string cause = letters.Reason ?? HeaderOf(dead, QueueHeaders.DeadLetterReason)!;
            (BasicMessage message, FieldTable? routed) = (BasicRecord.Read(dead, queue.Name, signer: signer), null);
            if (queue.HoldsDelays)
                (message, routed) = DelayedMessage.Unwrap(message, RemainingMsOf(dead));
            else
                message = DeathHistory.Add(message, queue, cause, now);
            var properties = BasicProperties.Parse(message.Properties);
            OutgoingRecord record = BasicRecord.Write(message, properties, signer) with { Key = dead.Key };
            decoded.Add(new(message, (routed ?? properties.Headers!.Value).With("BCC", message.HiddenKeys), record));
        }

        return decoded;
    }

    private long RemainingMsOf(IncomingRecord delayed) =>
        long.TryParse(HeaderOf(delayed, DelayedMessage.DelayHeader), CultureInfo.InvariantCulture, out long delay)
        && long.TryParse(HeaderOf(delayed, QueueHeaders.DeadLetterTimestamp), CultureInfo.InvariantCulture, out long at)
        && delay > DelayedMessage.MaxStayMs
            ? Math.Max(0, delay - Math.Max(0, router.Leaders.Deadlines.Time.ExpiryNow() - at))
            : 0;

    /// <summary>Returns the targets that lack the letter, and resets its error.</summary>
    private IEnumerable<Destination> Route(QueueDeclaration queue, Letter letter)
    {
        (string exchange, letter.Error) = (queue.Settings.DeadLetterExchange!, null);
        try
        {
            RouteTarget[] targets = topology.RouteDeadLetter(queue, letter.Key, letter.Headers, letter.Message);
            if (targets.Length == 0 && KeepsUnrouted(queue))
                letter.Error = $"Exchange '{exchange}' routes '{letter.Key}' to no queue. Bind one.";
            else if (letter.Written.Count == 0 && targets.All(IsCycle) && KeepsUnrouted(queue))
                letter.Error = $"Exchange '{exchange}' routes '{letter.Key}' only in a cycle. Bind another queue.";
            else if (Topology.FindExchange(queue.VirtualHost, exchange) is null && !queue.HoldsDelays)
                monitor.ReportLoss("a queue's dead-letter exchange does not exist; declare it");

            // A dead letter waits for a full team unless another target keeps it.
            MessageOrigin origin = new(DeadLetterOwner.Decode(queue.DeadLetterCreator), queue.VirtualHost, exchange);
            targets = Array.FindAll(targets, each => !letter.Written.Contains(each.Id));
            return (letter.Written.Count > 0 ? fullTeams.Exclude(targets, origin) : targets)
                .Where(each => !IsCycle(each)).Select(QueueDirectory.DestinationOf);
        }
        catch (ReplyException denial)
        {
            letter.Error = denial.Message;
            return [];
        }

        bool IsCycle(RouteTarget target) =>
            target.Queue is not null && !queue.HoldsDelays && DeathHistory.IsCycle(letter.Headers, target.Queue.Name);
    }

    private bool KeepsUnrouted(QueueDeclaration queue) =>
        RuleResolver.For(Image, queue).KeepsUnrouted || ProtectedNames.KeepsUnrouted(Image, queue);

    private async Task WriteAsync(ICallerSession session, Destination target, Letter[] letters)
    {
        OutgoingRecord[] records = [.. letters.Select(at => BasicRecord.For(target, at.Record, at.Key, at.Headers))];
        foreach ((Letter letter, ProduceResult result) in letters.Zip(await session.ProduceAsync(target, records)))
        {
            // The writes to other targets complete on other threads.
            lock (letter)
            {
                if (result.Error is { } error && !queues.IsGone(target, error))
                    letter.Error = $"The dead-letter exchange cannot write to '{target.Name}': {error.Message}";
                else
                    letter.Written.Add(target.Id);
            }
        }
    }

    /// <param name="Headers">For routing, so including <c>BCC</c>.</param>
    private sealed record Letter(BasicMessage Message, FieldTable Headers, OutgoingRecord Record)
    {
        public string Key => Message.RoutingKey;

        public HashSet<TopicId> Written { get; } = [];

        /// <summary>Why the last attempt did not reach all targets.</summary>
        public string? Error { get; set; }
    }
}
