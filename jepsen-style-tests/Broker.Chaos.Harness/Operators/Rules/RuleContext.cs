using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>What the steps of one sequence share. The sequence has a virtual host to itself.</summary>
internal sealed class RuleContext(IRuleTransport transport, OperatorCalls calls, string host, Tally tally)
{
    public const string Predicted = "losses that a dry run predicted";
    public const string Prevented = "changes that a protection refused";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(500);

    public IRuleTransport Transport => transport;

    public OperatorCalls Calls => calls;

    public string Host => host;

    public Tally Tally => tally;

    public CopyLedger Ledger { get; } = new(tally);

    /// <summary>As of the last audit.</summary>
    public RuleView View { get; set; } = null!;

    public Dictionary<string, KnownQueue> Queues { get; } = [];

    public DateTimeOffset Now => transport.Kafka.Time.GetUtcNow();

    /// <summary>Whether the current step's dry run has reported a loss, and its change was made.</summary>
    public bool IsLossPredicted { get; set; }

    /// <summary>The first wrong report. The sequence continues, because a loss that follows is worse.</summary>
    public ViolationException? WrongReport { get; private set; }

    /// <summary>The first wrong display, which is the least severe violation.</summary>
    public ViolationException? WrongDisplay { get; set; }

    public void Report(string kind, string detail) => WrongReport ??= new(kind, detail);

    public Task PauseAsync(TimeSpan time) => Task.Delay(time, transport.Kafka.Time);

    public Task DeclareHostAsync() => RetryAsync(() => calls.RunAsync(ExchangeOperations.DeclareHost, new(new(host))));

    /// <summary>Repeats a check until it finds no violation, and throws the last one after a timeout.</summary>
    public async Task UntilAsync(Func<Task<ViolationException?>> check)
    {
        for (DateTimeOffset began = Now; await check() is { } violation; await PauseAsync(Backoff))
        {
            if (Now - began > Timeout)
                throw violation;
        }
    }

    /// <summary>Only for idempotent requests.</summary>
    public async Task<T> RetryAsync<T>(Func<Task<T>> request)
    {
        T result = default!;
        await UntilAsync(async () =>
        {
            try
            {
                result = await request();
                return null;
            }
            catch (RetryException failure)
            {
                return new("Stuck", failure.Message);
            }
        });
        return result;
    }

    /// <summary>Null if the broker has no dry run for this kind of change.</summary>
    public async Task<ChangeReview?> ReviewAsync(ProposedChange change)
    {
        try
        {
            return (await RetryAsync(() => calls.RunAsync(ProtectionOperations.Review, new([change])))).Reviews[0];
        }
        catch (RefusalException refusal) when (refusal.Code is ErrorCode.InvalidRequest)
        {
            return null;
        }
    }

    /// <summary>Makes a change after its dry run, and compares the two. Returns null if it is refused.</summary>
    public async Task<T?> ChangeAsync<T>(ChangeReview? review, Func<Task<T>> change)
        where T : class
    {
        try
        {
            T result = await RetryAsync(change);
            if (review?.Refusal is { } refusal && !View.Queues.Any(CanExpire))
                Report("WrongRefusal", $"the change was made, although its dry run said: {refusal}");
            IsLossPredicted |= review is { Discards.Count: > 0 };
            tally.Add(Predicted, review is { Discards.Count: > 0 } ? 1 : 0);
            return result;
        }
        catch (RefusalException refusal)
        {
            transport.Kafka.Log($"refused: {refusal.Message}");
            if (refusal.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed
                or ErrorCode.ClusterAuthorizationFailed)
            {
                throw new ViolationException("Denied", refusal.Message);
            }

            if (refusal.Detail?.Contains(Operations.Protect.Remedy, StringComparison.Ordinal) != true)
                return null;
            tally.Add(Prevented);
            if (review is { Refusal: null } || View.Protections is [])
                Report("WrongRefusal", $"the dry run named no protection, but the change got {refusal.Message}");
            return null;
        }
    }

    /// <summary>Whether a queue's displayed expiry can have deleted it by now.</summary>
    public bool CanExpire(QueueView queue) => Queues.TryGetValue(queue.Name, out KnownQueue? known)
        && (Now - known.DeclaredAt).TotalMilliseconds >= queue.Rules.Limit(DisplayedRules.Expires);
}

/// <param name="DeclaredAt">Just before its declaration.</param>
internal sealed record KnownQueue(DateTimeOffset DeclaredAt)
{
    /// <summary>The configs that steps have set, by the names of their rules. Null is a deleted one.</summary>
    public Dictionary<string, string?> Configs { get; } = [];
}
