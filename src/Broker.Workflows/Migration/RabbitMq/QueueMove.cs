using System.Globalization;
using Broker.Client;

namespace Broker.Workflows.Migration.RabbitMq;

// A message is acknowledged at the source only after the target has stored it. Until then, a failure or a kill returns
// it to the source, and enough returns make a quorum queue drop it. So:
//   - a round takes no more than the target has just been checked for;
//   - after a message that has returned before, a round takes only one;
//   - a message that is near the limit is replaced with a copy at the end of its queue, whose count starts again.
// AMQP shows a message's count only by delivering it, so only a queue without a limit is safe from every kill.
// Any other queue is moved only if the user accepts that.

/// <summary>Moves one queue's messages in rounds. A round starts only after the previous one is stored.</summary>
/// <param name="target">Null if the target cannot store this queue's messages, which are then only counted.</param>
internal sealed class QueueMove(RabbitSource source, string name, TargetQueue? target, Action<string> progress)
{
    /// <summary>Of bodies and headers. A write fits one record batch, which is stored whole or not at all.</summary>
    public const int WriteBytes = 384 << 10;

    private const int MaxRound = 1000;
    private const int RoundBytes = 16 << 20;
    private const int MaxRecounts = 50;

    private static readonly TimeSpan RecountPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private int _round = 1;
    private string? _difference;
    private bool _hasTaken;
    private long _changed;
    private string? _loss;
    private string? _failure;
    private string? _shortage;

    public string Name => name;

    /// <summary>As the source's management API has reported it.</summary>
    public DeliveryLimit? ListedLimit { get; init; }

    public LossConsent Consent { get; init; } = LossConsent.None;

    public bool IsSkipped => target is null;

    public bool Exists { get; private set; } = true;

    public long Moved { get; private set; }

    /// <summary>The moved messages that the source had delivered before, so that they may be duplicates.</summary>
    public long Redelivered { get; private set; }

    public long Remaining { get; private set; }

    /// <summary>Whether another pass may move messages. A full target may have been drained by then.</summary>
    public bool CanContinue => _failure is null && !IsSkipped;

    public bool IsWaiting => Remaining == 0 || _shortage is not null;

    public string? Problem => string.Join("; ", Problems().OfType<string>()) is [_, ..] all ? all : null;

    private DeliveryLimit Limit => ListedLimit ?? target!.LikelyLimit;

    public static bool IsFailure(Exception e) =>
        e is RequestException or UnreachableException or IOException or FormatException or TimeoutException;

    public Task CountAsync() => GuardAsync(CountAsync);

    /// <summary>Finds what would keep the messages in the source, and takes none.</summary>
    public Task PreviewAsync(CancellationToken token) =>
        Remaining == 0 || !CanContinue ? Task.CompletedTask : GuardAsync(_ => CheckAsync(token, isDryRun: true));

    /// <summary>Moves as many messages as the queue had at its last count, and then counts it again.</summary>
    public async Task MoveAsync(CancellationToken stop)
    {
        if (Remaining > 0)
            await GuardAsync(queue => DrainAsync(queue, stop));
        await CountAsync();
    }

    /// <summary>
    /// Counts a queue that was empty again, since other queues may have sent it dead letters. It also asks for a
    /// message, because RabbitMQ counts 0 for a quorum queue that is slow or has no leader.
    /// </summary>
    public Task ConfirmEmptyAsync() => Remaining > 0 || _failure is not null ? Task.CompletedTask : GuardAsync(
        async queue =>
        {
            await CountAsync(queue);
            if (Remaining > 0 || !CanContinue || !await CanTakeAsync() || await TryGetAsync(queue) is not [_] held)
                return;
            await TransferAsync(queue, held);
            await CountAsync(queue);
            _failure ??= "the source delivered a message after it had counted none; run the command again";
        });

    /// <summary>Applies the count of the management API, which includes messages that AMQP does not count.</summary>
    public void AddListed(long? messages)
    {
        if (Remaining > 0 || messages == 0)
            return;
        Remaining = messages ?? 0;
        _failure ??= messages is null ? "the source's management API has not counted it; run the command again"
            : IsSkipped ? null
            : "it has unacknowledged or delayed messages at the source; close the connections that hold them, or wait";
    }

    private static async Task<List<SourceMessage>> TryGetAsync(SourceQueue queue)
    {
        try
        {
            return await queue.GetAsync(1);
        }
        catch (SourceException e) when (e.KeepsConnection)
        {
            // For example, a quorum queue with a single active consumer has no basic.get.
            return [];
        }
    }

    private IEnumerable<string?> Problems() =>
    [
        _failure,
        Remaining == 0 ? null
            : IsSkipped ? "skipped: the target has no replicated queue of this name that this user may describe"
            : _shortage,
        _changed == 0 ? null : $"{_changed} moved message(s) lost {_loss}",
    ];

    private async Task GuardAsync(Func<SourceQueue, Task> step)
    {
        try
        {
            await source.UseAsync(name, step);
        }
        catch (SourceException e) when (IsSkipped && e.KeepsConnection)
        {
            // Only the management API can count a queue that is exclusive, or that the user may not access.
        }
        catch (Exception e) when (IsFailure(e))
        {
            _failure ??= e is SourceException ? $"the source ended the transfer: {e.Message}" : e.Message;
        }
    }

    private async Task CountAsync(SourceQueue queue)
    {
        // A quorum queue counts the move's own consumer until it has applied the acknowledgements.
        (long Ready, long Consumers)? state = await queue.CountAsync();
        for (int i = 0; _hasTaken && state?.Consumers > 0 && i < MaxRecounts; i++)
        {
            await Task.Delay(RecountPause, source.Clock);
            state = await queue.CountAsync();
        }

        (Exists, Remaining, _hasTaken) = (state is not null, state?.Ready ?? 0, false);
        _failure ??= IsSkipped ? null
            : state is null ? "the source has no such queue"
            : state.Value.Consumers > 0 ? "it has consumers at the source; stop them first"
            : null;
    }

    private async Task<long> CheckAsync(CancellationToken token, bool isDryRun = false)
    {
        (long capacity, _shortage) = await target!.CheckAsync(isDryRun, token);
        if (Consent.Accepts(name))
            return capacity;
        string?[] losses = [await target.FindExpiryAsync(token), FindDeliveryLimit()];
        return string.Join(", and ", losses.OfType<string>()) is [_, ..] all
            ? throw new IOException(new NamedLoss(name, all).Refusal)
            : capacity;
    }

    /// <summary>Describes the loss that a kill could cause; null if the source is known to have no limit.</summary>
    private string? FindDeliveryLimit()
    {
        if (ListedLimit is { Returns: null })
            return null;
        string cause = ListedLimit is null
            ? "if the queue has a delivery-limit, which only --from-api shows"
            : string.Create(
                CultureInfo.InvariantCulture,
                $"at its delivery-limit of {Limit.Returns}, unless a policy in the source sets delivery-limit to -1");
        return $"a kill of this command could make the source drop a message {cause}";
    }

    /// <summary>That the target would refuse messages is no problem for an empty queue.</summary>
    private async Task<bool> CanTakeAsync()
    {
        try
        {
            return await CheckAsync(CancellationToken.None) > 0;
        }
        catch (Exception e) when (IsFailure(e))
        {
            return false;
        }
    }

    private async Task DrainAsync(SourceQueue queue, CancellationToken stop)
    {
        // RabbitMQ would delete an auto-delete queue, with its messages, when a consumer is cancelled.
        _difference ??= await queue.FindDifferenceAsync();
        bool polls = _difference is null ? target!.AutoDelete : _difference is not ("" or ['x', '-', ..]);
        while (Remaining > 0 && !stop.IsCancellationRequested && await CheckAsync(stop) is > 0 and long capacity)
        {
            int count = (int)Math.Min(_round, Math.Min(capacity, Remaining));
            if (await (polls ? queue.GetAsync(count) : queue.ConsumeAsync(count)) is not [_, ..] held)
                return;

            // Returned messages are delivered first, and the size of the next messages is unknown.
            _round = Limit.AllowsRounds && held.TrueForAll(each => each.Head.Returns == 0)
                ? Math.Clamp(RoundBytes / held.Max(each => each.Bytes), 1, Math.Min(4 * _round, MaxRound))
                : 1;
            await TransferAsync(queue, held);
        }
    }

    /// <summary>Cannot be cancelled, because that would return a message that the source then drops.</summary>
    /// <param name="held">The unacknowledged messages, in order. Those that are left in it return.</param>
    private async Task TransferAsync(SourceQueue queue, List<SourceMessage> held)
    {
        _hasTaken = true;
        await ReplaceAsync(queue, held, Limit.IsNear);
        while (held is [_, ..])
        {
            try
            {
                await StoreAsync(queue, held);
            }
            catch (Exception e) when (IsFailure(e) && e is not SourceException)
            {
                do
                {
                    await ReplaceAsync(queue, held, Limit.MayDrop);
                    if (!held.Exists(each => Limit.Drops(each.Head.Returns)))
                        throw;
                    progress($"'{name}': the source drops a message if this command is killed now. "
                        + $"It retries until either cluster stores the message. The target: {e.Message}");
                    await Task.Delay(RetryPause, source.Clock);
                }
                while (!await CanTakeAsync());
            }
        }
    }

    private async Task ReplaceAsync(SourceQueue queue, List<SourceMessage> held, Func<long, bool> isAtRisk)
    {
        foreach (SourceMessage message in held.FindAll(each => isAtRisk(each.Head.Returns)))
        {
            try
            {
                await source.AppendCopyAsync(name, message);
            }
            catch (SourceException e)
            {
                progress($"'{name}': cannot restart the delivery count of a message, because the source did not "
                    + $"store its copy: {e.Message}");
                return;
            }

            await queue.AcknowledgeAsync(message);
            held.Remove(message);
            progress($"'{name}': a message is now at the end of the source queue, to restart its delivery count");
        }
    }

    private async Task StoreAsync(SourceQueue queue, List<SourceMessage> held)
    {
        long bytes = 0;
        SourceMessage[] batch = [.. held.TakeWhile((each, i) => (bytes += each.Bytes) <= WriteBytes || i == 0)];
        List<Task> writes = await target!.WriteAsync(batch);
        Task all = Task.WhenAll(writes);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach ((SourceMessage stored, _) in batch.Zip(writes).Where(each => each.Second.IsCompletedSuccessfully))
        {
            (Moved, Remaining) = (Moved + 1, Math.Max(0, Remaining - 1));
            Redelivered += stored.Head.IsRedelivered ? 1 : 0;
            if (stored.Head.Loss is { } loss)
                (_changed, _loss) = (_changed + 1, _loss is null || _loss == loss ? loss : "a user-id or routing key");
            held.Remove(stored);
            if (!all.IsCompletedSuccessfully || stored == batch[^1])
                await queue.AcknowledgeAsync(stored, andEarlier: all.IsCompletedSuccessfully);
        }

        await all;
    }
}
