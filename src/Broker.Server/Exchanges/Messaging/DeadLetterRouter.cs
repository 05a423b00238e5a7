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
    Router router, TopologyService topology, QueueDirectory queues, FlowMonitor monitor, DiscardGate discards,
    Func<IncomingRecord, BasicProperties, BasicProperties>? refine) : ILetterRouter
{
    private const int MaxBytesInFlight = 2 << 20;
    private const string RoutesNowhere = "routes them to no queue, or only in a cycle";

    private ClusterImage Image => router.Leaders.Cluster.Image;

    private ExchangeTopology Topology => Image.Topology;

    private CallContext Self => CallContext.OfBroker(router.Leaders.Cluster.Self, CancellationToken.None);

    /// <summary>Makes one attempt, for messages that no queue keeps. Returns how many of them a target lacks.</summary>
    public async Task<int> SendOnceAsync(ExchangeLetters letters, int count)
    {
        (IReadOnlyList<RoutedLetter> routed, string? error) = await RouteAsync(letters, static _ => []);
        var copies = routed.SelectMany(each => each.Targets, (letter, target) => (letter, target));
        int width = Math.Max(1, MaxBytesInFlight / letters.Batch.Length);
        foreach (var targets in copies.GroupBy(each => each.target, each => each.letter).Chunk(width))
        {
            await Waiting.AllAsync(targets.Select(async same =>
            {
                foreach ((RoutedLetter letter, var refusal) in same.Zip(await WriteAsync(same.Key, [.. same])))
                {
                    if (refusal is not null)
                        letter.Error = refusal.Message;
                }
            }));
        }

        foreach (RoutedLetter letter in routed.Where(each => each.Error is null && each.Targets.Any()))
            CountWritten(letter);
        return error is null ? routed.Count(each => each.Error is not null) : count;
    }

    public async Task<(IReadOnlyList<RoutedLetter> Letters, string? Error)> RouteAsync(
        ExchangeLetters letters, Func<long, TopicId[]> writtenOf)
    {
        try
        {
            await topology.RefreshAsync(Self);
            if (Image.FindQueue(new TopicId(letters.Queue)) is not { Declaration: { } declared } queue)
                return ([], "The queue was deleted.");
            if (queue.DeadLetterExchange is null)
                return ([], "A policy has removed the dead-letter exchange.");
            if (letters.Reason is null && queue.DeadLetterTopic is not null)
                return ([], "A config has replaced the dead-letter exchange with a topic.");
            List<Letter> decoded = await router.Decompression.RunAsync(() => Decode(queue, letters));

            // The gate confirms only the rules that are read after it. A message that its queue has refused was never
            // stored.
            bool isConfirmed = discards.Allows(new(queue.Id, 0));
            QueueImage? same = Image.FindQueue(queue.Id) is { } now && now.Declaration == declared ? now : null;
            bool mayDiscard = queue.Kind.IsInMemory || letters.Reason is not null || (isConfirmed && same is not null);
            queue = same ?? queue;
            foreach (Letter letter in decoded.Where(each => each.Error is null))
                Route(queue, letter, writtenOf(letter.Offset));
            Discard(queue, decoded.FindAll(each => each is { Error: null, Copies: 0 }), mayDiscard);
            decoded.FindAll(each => each is { Error: null, Destinations: [] }).ForEach(CountWritten);
            return (decoded, null);
        }
        catch (Exception error) when (error is ReplyException or ProtocolException or OperationCanceledException)
        {
            return ([], error.Message);
        }
    }

    public async Task<LetterRefusal?[]> WriteAsync(TopicId target, IReadOnlyList<RoutedLetter> letters)
    {
        Destination to = ((Letter)letters[0]).Destinations.First(each => each.Id == target);
        QueueRules? rules = Image.FindQueue(to.Id)?.Rules;
        bool stamps = ((Letter)letters[0]).Queue.Kind.RoutesWhenDue && !to.Kind.RoutesWhenDue
            && rules is { Deduplicates: true };

        // Of one batch, a transient queue with a byte limit takes whichever letters fit.
        long? maxBytes = to.Kind.IsInMemory && rules is { DropsBeyondBytes: null } ? rules.MaxBytes : null;
        using ICallerSession session = router.Open(Self);
        List<LetterRefusal?> refusals = [];
        foreach (Letter[] some in letters.Cast<Letter>().Chunk(maxBytes is null ? letters.Count : 1))
        {
            refusals.AddRange(refusals is [.., { IsOfLetter: false } full]
                ? [full]
                : some.Zip(await session.ProduceAsync(to, Array.ConvertAll(some, RecordOf)), RefusalOf));
        }

        return [.. refusals];

        OutgoingRecord RecordOf(Letter letter) => stamps
            ? DelayedMessage.Stamp(letter.Record!, new(letter.Queue.Id.Value, letter.Offset, letter.End))
            : BasicRecord.For(to, letter.Record!, letter.Key, letter.Headers, letter.IsMandatory);

        // If the target is deleted, the next routing decides about the letter. Only a reply address is no route.
        LetterRefusal? RefusalOf(Letter letter, ProduceResult result) =>
            result.Error is { } error && !(to.Kind.IsReplyAddress && queues.IsGone(to, error))
                ? new(
                    $"The dead-letter exchange cannot write to '{to.Name}': {error.Message}",
                    error.Code is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord
                    || letter.Message.Body.Length > maxBytes)
                : null;
    }

    public void CountWritten(RoutedLetter letter)
    {
        (QueueDeclaration queue, int copies) = (((Letter)letter).Queue, ((Letter)letter).Copies);
        if (copies > 0)
            monitor.Count(FlowEvent.Republished);

        // A delayed exchange has counted the message when it was published.
        if (!queue.Kind.RoutesWhenDue)
            monitor.Traffic.Count(queue.VirtualHost, ((Letter)letter).Message.Exchange, copies);
    }

    private static string? HeaderOf(IncomingRecord record, string name)
    {
        string? found = null;
        foreach (RecordHeaderView header in record.Headers)
            found = Ascii.Equals(header.Key, name) ? Encoding.UTF8.GetString(header.Value) : found;
        return found;
    }

    private void Discard(QueueImage queue, List<Letter> unrouted, bool isAllowed)
    {
        if (unrouted is [])
            return;

        string name = queue.DeadLetterExchange!, exchange = $"'{AuditLog.Escape(name)}'";
        if (!isAllowed)
        {
            string error = $"Exchange {exchange} routes them to no queue, and deletion is paused: see cluster health.";
            unrouted.ForEach(letter => letter.Error = error);
            return;
        }

        string rule = queue.Kind.RoutesWhenDue
            ? $"delayed exchange {exchange}"
            : JobDiscards.Explain(queue, RuleResolver.Exchange, exchange);
        (DiscardReason reason, int count) = (DiscardReason.Unroutable, unrouted.Count);
        if (!queue.Kind.RoutesWhenDue && Topology.FindExchange(queue.Declaration!.VirtualHost, name) is null)
            discards.Log.AddLoss(queue.Name, reason, count, $"{rule} does not exist; declare it");
        else
            discards.Log.Add(AuditLog.Escape(queue.Name), reason, count, $"{rule} {RoutesNowhere}");
    }

    private List<Letter> Decode(QueueImage queue, ExchangeLetters letters)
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
            long offset = letters.Reason is null
                ? long.Parse(HeaderOf(dead, QueueHeaders.DeadLetterOffset)!, CultureInfo.InvariantCulture)
                : -1;
            try
            {
                decoded.Add(Decode(queue, dead, offset, letters.Reason, signer, now) with { End = letters.End });
            }
            catch (ReplyException invalid)
            {
                decoded.Add(new(offset, queue.Declaration!, new("", "", default, default), default, null)
                {
                    Error = $"Offset {offset} is no valid message: {invalid.Message}",
                });
            }
        }

        return decoded;
    }

    private Letter Decode(
        QueueImage queue, IncomingRecord dead, long offset, string? reason, MessageKeyCreated? signer, long now)
    {
        BasicMessage message = BasicRecord.Read(dead, queue.Declaration!.Name, refine, signer);
        FieldTable? routed = null;
        if (queue.Kind.RoutesWhenDue)
            (message, routed) = DelayedMessage.Unwrap(message, RemainingMsOf(dead));
        else
            message = DeathHistory.Add(message, queue, reason ?? HeaderOf(dead, QueueHeaders.DeadLetterReason)!, now);
        var properties = BasicProperties.Parse(message.Properties);
        OutgoingRecord record = BasicRecord.Write(message, properties, signer) with { Key = dead.Key };

        // A loop through exchanges and dead-letter topics has no cycle in x-death, so only the hop limit ends it.
        if (HeaderOf(dead, QueueHeaders.DeadLetterHops) is { } hops and not "1")
        {
            record = record with
            {
                Headers = [new(QueueHeaders.DeadLetterHops, Encoding.ASCII.GetBytes(hops)), .. record.Headers!],
            };
        }

        FieldTable headers = (routed ?? properties.Headers!.Value).With("BCC", message.HiddenKeys);
        bool isMandatory = queue.Kind.RoutesWhenDue && HeaderOf(dead, DelayedMessage.MandatoryHeader) is not null;
        return new(offset, queue.Declaration!, message, headers, record) { IsMandatory = isMandatory };
    }

    private long RemainingMsOf(IncomingRecord delayed) =>
        long.TryParse(HeaderOf(delayed, DelayedMessage.DelayHeader), CultureInfo.InvariantCulture, out long delay)
        && long.TryParse(HeaderOf(delayed, QueueHeaders.DeadLetterTimestamp), CultureInfo.InvariantCulture, out long at)
        && delay > DelayedMessage.MaxStayMs
            ? Math.Max(0, delay - Math.Max(0, router.Leaders.Deadlines.Time.ExpiryNow() - at))
            : 0;

    /// <summary>Sets the targets that lack the letter, or its error.</summary>
    private void Route(QueueImage queue, Letter letter, TopicId[] written)
    {
        string exchange = queue.DeadLetterExchange!;
        try
        {
            RouteTarget[] targets = topology.RouteDeadLetter(queue, letter.Key, letter.Headers, letter.Message);
            if (targets.Length == 0 && (queue.KeepsUnrouted || (written is [] && NeedsRoute(queue, letter))))
                letter.Error = $"Exchange '{exchange}' routes '{letter.Key}' to no queue. Bind one.";
            else if (written is [] && targets is not [] && targets.All(IsCycle) && KeepsCycle(queue, letter, targets))
                letter.Error = $"Exchange '{exchange}' routes '{letter.Key}' only in a cycle. Bind another queue.";

            letter.IsPurgeable = letter.Error is not null && !queue.KeepsUnrouted;
            targets = Array.FindAll(targets, each => !written.Contains(each.Id));
            letter.Destinations = [.. targets.Where(each => !IsCycle(each)).Select(Destination.Of)];
            letter.Copies = written.Length + letter.Destinations.Length;
        }
        catch (ReplyException denial)
        {
            letter.Error = denial.Message;
        }

        bool IsCycle(RouteTarget target) =>
            target.Queue is not null && !queue.Kind.RoutesWhenDue
            && DeathHistory.IsCycle(letter.Headers, target.Queue.Name);
    }

    /// <summary>A queue may be deleted, as if it were empty, while its messages wait for a delay elsewhere.</summary>
    private static bool NeedsRoute(QueueImage queue, Letter letter) =>
        queue.Kind.RoutesWhenDue ? letter.IsMandatory
        : !queue.Kind.IsInMemory && DeathHistory.IsDueRetry(letter.Headers);

    private static bool KeepsCycle(QueueImage queue, Letter letter, RouteTarget[] targets) => queue.KeepsUnrouted
        || !(queue.Kind.IsInMemory
            || DeathHistory.IsGivenUp(letter.Headers, targets.Any(each => each.Id != queue.Id)));

    /// <param name="Headers">For routing, so including <c>BCC</c>.</param>
    /// <param name="Record">Null if the message is invalid.</param>
    private sealed record Letter(
        long Offset, QueueDeclaration Queue, BasicMessage Message, FieldTable Headers, OutgoingRecord? Record)
        : RoutedLetter(Offset, Message.RoutingKey, Message.Body.Length + (2 * Message.Properties.Length))
    {
        /// <inheritdoc cref="ExchangeLetters.End"/>
        public long End { get; init; }

        /// <summary>A delayed message that can no longer be returned to its publisher.</summary>
        public bool IsMandatory { get; init; }

        public Destination[] Destinations { get; set; } = [];

        /// <summary>The targets that have it, and those that lack it.</summary>
        public int Copies { get; set; }

        public override IEnumerable<TopicId> Targets => Destinations.Select(each => each.Id);
    }
}
