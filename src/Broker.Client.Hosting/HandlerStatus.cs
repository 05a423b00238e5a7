using System.Collections.Concurrent;
using Broker.Client.Consuming;

namespace Broker.Client.Hosting;

/// <summary>One handler's state, written by its service and read by the health check. Thread-safe.</summary>
internal sealed class HandlerStatus(string group, string[] topics)
{
    private const int MaxStuckRecordsShown = 5;

    private static readonly TimeSpan ResetReportTime = TimeSpan.FromMinutes(10);

    private readonly TaskCompletionSource _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Group => group;

    /// <summary>Null for the default cluster.</summary>
    public string? Cluster { get; init; }

    public string[] Topics => topics;

    /// <summary>Completes when the cluster has granted what the handler needs, and fails if it refuses.</summary>
    public Task Granted => _granted.Task;

    /// <summary>Null while the handler is not running.</summary>
    public IConsumerControl? Consumer { get; set; }

    /// <summary>Set instead of <see cref="Consumer"/> by a queue handler.</summary>
    public Func<bool>? IsQueueMember { get; set; }

    /// <summary>Set by a queue handler: why a record can't be deserialized yet, or null.</summary>
    public Func<string?>? SerdeOutage { get; set; }

    /// <summary>Describes the calls that stop all progress, or returns null.</summary>
    public Func<string?>? Stall { get; set; }

    /// <summary>Describes a partition whose fetches keep failing, or returns null.</summary>
    public Func<string?>? Unreadable { get; set; }

    /// <summary>Describes an open circuit or a high rate of failed calls, or returns null.</summary>
    public Func<string?>? Outage { get; set; }

    /// <summary>Descriptions of current failures, by the record or service that has them.</summary>
    public ConcurrentDictionary<object, string> Failures { get; } = [];

    /// <summary>Descriptions of what only degrades health, such as records in progress for too long.</summary>
    public ConcurrentDictionary<object, string> Stuck { get; } = [];

    public static string StallOf(int calls, TimeSpan time) =>
        $"no progress for {time}, with {calls} call(s) running; set CallTimeout, or raise StalledAfter for slow work";

    public void Confirm() => _granted.TrySetResult();

    /// <summary>Fails the host's start if that still waits, and the health check.</summary>
    public void Refuse(object source, Exception error)
    {
        Failures[source] = error.Message;
        _granted.TrySetException(error);
        _ = Granted.Observed();
    }

    public IEnumerable<string> Problems(IReadOnlySet<string> existingTopics)
    {
        foreach (string topic in topics.Where(each => !existingTopics.Contains(each)))
            yield return $"topic '{topic}' does not exist or is not authorized";
        if ((Consumer?.IsMember ?? IsQueueMember?.Invoke()) != true)
            yield return "not a member of its group";
        if ((Failures.Values.FirstOrDefault() ?? SerdeOutage?.Invoke()) is { } failure)
            yield return failure;
        if (Stall?.Invoke() is { } stall)
            yield return stall;
    }

    /// <summary>The conditions that only degrade health.</summary>
    public IEnumerable<string> Warnings()
    {
        IEnumerable<string> stuck = Stuck.Where(each => !Failures.ContainsKey(each.Key)).Select(each => each.Value)
            .Order(StringComparer.Ordinal).Take(MaxStuckRecordsShown);
        IEnumerable<string> warnings =
            new[] { Outage?.Invoke(), Unreadable?.Invoke() }.OfType<string>().Concat(stuck);
        return (Consumer as ConsumerControl)?.OutOfRangeWithin(ResetReportTime) is { } reset
            ? warnings.Append($"{reset.Partition} offset {reset.Offset} was not in the log, so unread records may have "
                + "been deleted; raise the topic's retention or add instances")
            : warnings;
    }
}
