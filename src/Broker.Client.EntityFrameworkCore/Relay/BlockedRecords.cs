using System.Collections.Concurrent;

namespace Broker.Client.EntityFrameworkCore.Relay;

/// <summary>The records of one key, or with a null key of a whole topic.</summary>
internal sealed record RecordScope(string Topic, long? OrderingKey);

/// <summary>The keys and topics that the relay leaves out of its batches and retries separately. Thread-safe.</summary>
internal sealed class BlockedRecords(TimeProvider clock)
{
    /// <summary>Beyond this many scopes, a rejected record blocks its whole topic.</summary>
    private const int MaxKeys = 1000;

    private readonly ConcurrentDictionary<RecordScope, Block> _blocks = [];

    public ICollection<RecordScope> Scopes => _blocks.Keys;

    public string? Problem => _blocks.Values.FirstOrDefault()?.Problem;

    public static TimeSpan Backoff(int failures) => TimeSpan.FromSeconds(Math.Min(30, 0.1 * Math.Pow(2, failures)));

    /// <summary>The scope whose retry is due and that has waited longest, or null.</summary>
    public RecordScope? NextDue() => _blocks
        .Where(each => clock.GetElapsedTime(each.Value.FailedAt) >= Backoff(each.Value.Failures))
        .OrderBy(each => each.Value.FailedAt).FirstOrDefault().Key;

    /// <summary>Blocks the rejected record's scope in place of the retried one. Returns the problem.</summary>
    public string Add(Rejection rejection, RecordScope? retried)
    {
        bool isKey = rejection.ConcernsContent && (_blocks.Count < MaxKeys || retried?.OrderingKey is not null);
        RecordScope scope = new(rejection.Record.Topic, isKey ? rejection.Record.OrderingKey : null);

        // Deleting helps only against the row's own content. After any other error, the next row would fail too.
        string problem = $"row {rejection.Record.Id} of broker_outbox cannot be published to '{scope.Topic}' and "
            + $"holds back its {(isKey ? "key" : "topic")}: {rejection.Reason}. It is retried until you fix the cause"
            + (rejection.ConcernsContent ? " or delete the row" : "");
        int failures = _blocks.GetValueOrDefault(retried ?? scope)?.Failures ?? 0;
        _blocks[scope] = new(problem, failures + 1, clock.GetTimestamp());
        if (retried is not null && retried != scope)
            Remove(retried);
        return problem;
    }

    public void Remove(RecordScope scope) => _blocks.TryRemove(scope, out _);

    public void Clear() => _blocks.Clear();

    private sealed record Block(string Problem, int Failures, long FailedAt);
}
