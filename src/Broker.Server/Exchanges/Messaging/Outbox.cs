using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Discarding;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Routing.Writing;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// One channel's unwritten messages for one queue or topic, in order. The writer retries through changes of leader;
/// this class decides what a refusal means. With confirms it is reported. Without them the connection is blocked, and
/// the refused messages are offered again until they are written. Not thread-safe.
/// </summary>
internal sealed class Outbox(ChannelPublisher owner, MessageConnection connection, Destination target)
{
    /// <summary>Below one record batch, so that a refusal does not let later messages overtake.</summary>
    private const int MaxBatchBytes = 384 << 10;
    private const int MaxPauseMs = 1000;

    private readonly Queue<PendingMessage> _waiting = [];
    private readonly Signal _changed = new();
    private long _added;
    private long _completed;
    private bool _isRunning;
    private bool _isBlocked;

    public Destination Target => target;

    /// <summary>As of the latest message, since policies change. Null unless the target is a declared queue.</summary>
    public QueueDeclaration? Queue { private get; set; }

    public long Count => _added - _completed;

    /// <summary>The log knows only the size of whole records, so publishers enforce this limit on bodies.</summary>
    private long? MaxBytes =>
        !target.Kind.IsInMemory && Rules is { DropsBeyondBytes: null } rules ? rules.MaxBytes : null;

    private QueueRules? Rules => Queue is null ? null : connection.Flow.RulesOf(Queue);

    public void Add(PendingMessage message)
    {
        _waiting.Enqueue(message);
        _added++;
        if (!_isRunning)
            connection.Client.Guard(RunAsync());
    }

    /// <summary>Waits for the messages so far, or until they are blocked.</summary>
    public async Task FlushAsync()
    {
        for (long added = _added; _completed < added && !_isBlocked;)
            await _changed.WaitAsync();
    }

    private static long SizeOf(List<PendingMessage> batch) => batch.Sum(static each => (long)each.Size);

    private static bool IsPermanent(RouteError error) => error.Code is ErrorCode.MessageTooLarge
        or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp
        or ErrorCode.InvalidRequest or ErrorCode.InvalidTopicException or ErrorCode.TopicAuthorizationFailed;

    /// <summary>The positions of the records that a full queue has refused.</summary>
    private static int[] RefusedIn(ProduceResult[] results) => Array.Exists(results, static at => at.Error is not null)
        ? [.. Enumerable.Range(0, results.Length).Where(i => results[i].Error is { IsLengthLimit: true })]
        : [];

    private static byte[] Encode(IEnumerable<OutgoingRecord> records)
    {
        using var builder = new RecordBatchBuilder();
        foreach (OutgoingRecord record in records)
            builder.Append(0, record.Key, record.Value, record.Headers);
        return builder.Build().ToArray();
    }

    private async Task RunAsync()
    {
        // The other messages of the same read join the first batch.
        _isRunning = true;
        await Task.Yield();
        while (_waiting.Count > 0)
        {
            List<PendingMessage> batch = [_waiting.Dequeue()];
            for (long bytes = batch[0].Size; _waiting.TryPeek(out var next) && (bytes += next.Size) <= MaxBatchBytes;)
                batch.Add(_waiting.Dequeue());
            await connection.Copies.EnterAsync(SizeOf(batch));
            if (batch[0].Confirm is null || target.Kind.IsInMemory || MaxBytes is not null)
                await WriteAsync(batch);
            else
                connection.Client.Guard(WriteAsync(batch));
        }

        _isRunning = false;
    }

    /// <summary>The batch has entered the connection's <see cref="CopyGate"/>.</summary>
    private async Task WriteAsync(List<PendingMessage> batch)
    {
        for (int refusals = 4; ; refusals++)
        {
            List<OutgoingRecord> records = batch.ConvertAll(each => each.RecordFor(target));
            ProduceResult[] results = await (MaxBytes is { } max
                ? WriteWithinAsync(records, max, isConfirmed: batch[0].Confirm is not null)
                : owner.Writer.WriteAsync(target, records));
            connection.Copies.Leave(SizeOf(batch));
            if (RefusedIn(results) is [_, ..] full && !target.Kind.IsInMemory && Rules is { Deduplicates: true })
                await AcceptRepeatsAsync(full, records, results);
            if (RefusedIn(results) is [_, ..] refused && Rules is { OfRefused: > Overflow.Reject } rules)
                await OverflowAsync(rules, [.. refused.Select(i => records[i])], batch[0].Confirm is not null);

            (List<PendingMessage> done, List<PendingMessage> left, string? reason) = (new(batch.Count), [], null);
            for (int i = 0; i < batch.Count; i++)
            {
                bool repeats = results[i].Error is { } error && Repeats(batch[i], error);
                (repeats ? left : done).Add(batch[i]);
                reason ??= repeats ? $"cannot write to '{target.Name}': {results[i].Error!.Message}" : null;
            }

            (batch, _isBlocked, _completed) = (left, left.Count > 0, _completed + done.Count);
            connection.Window.SetBlocked(this, reason);
            owner.Complete(this, done);
            _changed.Set();
            if (reason is null)
                return;
            await Task.Delay(Retries.PauseAfter(refusals, MaxPauseMs), connection.Client.Time);
            await connection.Copies.EnterAsync(SizeOf(batch));
        }
    }

    /// <summary>Returns whether to write a refused copy again, and otherwise reports the refusal.</summary>
    private bool Repeats(PendingMessage message, RouteError error)
    {
        if (connection.Flow.Queues.IsGone(target, error))
        {
            OnTargetDeleted(message, error);
            return false;
        }

        bool isExpected = error.IsLengthLimit && Rules is { OfRefused: > Overflow.Reject };
        bool isConfirmed = message.Confirm is not null;
        if (!isExpected && !isConfirmed && !IsPermanent(error) && owner.MayRetry)
            return true;
        (message.IsRefused, owner.LastRefusal) = (true, error);
        if (error.Code == ErrorCode.MessageTooLarge || !(isExpected || isConfirmed))
            owner.Fail(ReplyException.Of(error, $"cannot write to '{target.Name}': {error.Message}"), target.Name);
        return false;
    }

    /// <summary>
    /// A message that has lost all its targets is returned if it is mandatory, and otherwise refused. One that has
    /// another target counts as published after the deletion.
    /// </summary>
    private void OnTargetDeleted(PendingMessage message, RouteError error)
    {
        if ((!message.IsMandatory && Queue is { } queue && connection.Flow.Queues.HasVanished(queue))
            || --message.Targets > 0)
            return;

        // A return would state that no consumer has received the message.
        message.IsRefused = !message.IsMandatory || (error.MayHaveSucceeded && message.Confirm is not null);
        owner.LastRefusal = error;
    }

    private async Task<ProduceResult[]> WriteWithinAsync(List<OutgoingRecord> records, long max, bool isConfirmed)
    {
        long free = max;
        try
        {
            QueueDirectory queues = connection.Flow.Queues;
            free -= (await Serial.Outside(() => queues.CountAsync(connection.Authorized.Caller, target)))?.Bytes ?? 0;
        }
        catch (ReplyException failure)
        {
            return WriteRequest.Failed(records.Count, new(ErrorCode.LeaderNotAvailable, failure.Message));
        }

        List<int> fitting = [];
        bool waits = !isConfirmed && Rules is { OfRefused: Overflow.Reject };
        for (int i = 0; i < records.Count; i++)
        {
            // A message that waits for space must not be overtaken, and fits into an empty queue whatever its size.
            int bytes = records[i].Value!.Value.Length;
            if (waits && bytes > free && free < max)
                break;
            if (!waits && bytes > free)
                continue;
            fitting.Add(i);
            free -= bytes;
        }

        ProduceResult[] results = WriteRequest.Failed(records.Count, RouteError.TooLong);
        ProduceResult[] written = await owner.Writer.WriteAsync(target, fitting.ConvertAll(i => records[i]));
        for (int i = 0; i < written.Length; i++)
            results[fitting[i]] = written[i];
        return results;
    }

    /// <summary>The leader has not seen a repeat that the byte limit refused, or that follows a refused one.</summary>
    private async Task AcceptRepeatsAsync(int[] refused, List<OutgoingRecord> records, ProduceResult[] results)
    {
        UInt128[] ids = MessageIds.In(Encode(refused.Select(i => records[i] with { Value = null })));
        PartitionId[] all = [.. Enumerable.Range(0, target.Partitions).Select(i => new PartitionId(target.Id, i))];
        bool[] known = await Serial.Outside(() => connection.Flow.States.FindIdsAsync(target.Name, all, ids));
        foreach ((int position, _) in refused.Zip(known).Where(each => each.Second))
            results[position] = default;
    }

    /// <summary>A dead letter gets one attempt, because the queue keeps nothing to repeat it from.</summary>
    private async Task OverflowAsync(QueueRules rules, OutgoingRecord[] refused, bool isConfirmed)
    {
        (MessageFlow flow, DiscardReason reason) = (connection.Flow, DiscardReason.Overflow);
        if (rules is { OfRefused: Overflow.DeadLetterRefused, DeadLetterExchange: not null })
        {
            ExchangeLetters letters = new(target.Id.Value, Encode(refused), ExchangeLetters.Overflow);
            int lost = await Serial.Outside(() => flow.DeadLetters.SendOnceAsync(letters, refused.Length));
            flow.Discards.AddLoss(target.Name, reason, lost, "it is full, and its dead-letter queue refused them too");
        }
        else if (!isConfirmed)
        {
            flow.Discards.Add(AuditLog.Escape(target.Name), reason, refused.Length, "reject-publish without confirms");
        }
    }
}
