using System.Text.Json.Serialization;
using Broker.Server.Health;
using Broker.Server.Queues.Services;
using Broker.Server.Security;

namespace Broker.Server.Queues.Messaging;

/// <param name="Group">Null for all groups.</param>
/// <param name="Releases">Also evicts the consumers that match.</param>
/// <param name="ExactId">Tells the queues of that name apart. Null from 1.4.0, which means all of them.</param>
internal sealed record StallQuery(
    string? Group, long HeldMs, bool Releases,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ExactId = null);

/// <param name="Longest">Some of the consumers, the longest stall first.</param>
internal sealed record StallReport(int Consumers, long Jobs, StalledConsumer[] Longest);

internal sealed record StalledConsumer(string Group, string ClientId, string Host, int Jobs, long HeldMs);

/// <summary>How long each of this broker's consumers has left its oldest message unsettled. Thread-safe.</summary>
/// <param name="timeoutOf">Returns the timeout in the current rules of a consumer's queue, if they have one.</param>
/// <param name="renewals">Adds the consumers that renew timed locks in the partitions that this broker leads.</param>
internal sealed class StalledConsumers(
    TimeProvider time, Func<ConsumerSpec, TimeSpan?> timeoutOf, RenewalWatch? renewals = null)
{
    public const string Condition = "queue_consumer_stalled";

    /// <summary>Selects the consumers of which health warns.</summary>
    public static readonly StallQuery Unhealthy = new(null, 600_000, Releases: false);

    private const int MaxReported = 100;

    private readonly HashSet<Stall> _stalls = new(ReferenceEqualityComparer.Instance);

    public void Register(HealthConditions health) => health.Add(
        Condition, Severity.Warning,
        () => Query(Unhealthy) is { Consumers: > 0 } found
            ? $"{found.Consumers} consumer(s) have not settled their oldest job for 10 minutes, and hold {found.Jobs} "
                + "job(s); restart them, or run `broker queue release`"
            : null,
        (_, _) => Query(Unhealthy).Longest.Select(each => new Affected(
            Affected.Group, each.Group,
            Note: $"client '{each.ClientId}' at {each.Host} holds {each.Jobs}, stalled for {each.HeldMs / 60_000} "
                + "minutes")));

    /// <param name="exactId">Of a transient queue, whose name a share group may have too.</param>
    public Stall Begin(string group, in CallContext caller, string? exactId = null)
    {
        var stall = new Stall(group, exactId ?? group, caller.ClientId, caller.Address) { Since = time.GetTimestamp() };
        lock (_stalls)
            _stalls.Add(stall);
        return stall;
    }

    public void End(Stall stall)
    {
        lock (_stalls)
            _stalls.Remove(stall);
    }

    /// <summary>Notes how many jobs the consumer holds. Returns why it must be evicted, or null.</summary>
    public string? Check(Stall stall, int jobs, ConsumerSpec consumer)
    {
        TimeSpan timeout = timeoutOf(consumer) ?? consumer.DefaultTimeout;
        lock (_stalls)
        {
            (stall.Jobs, stall.Timeout) = (jobs, timeout);
            if (stall.IsReleased)
                return "An operator released this consumer's unsettled messages. Open a new consumer.";
        }

        return timeout > TimeSpan.Zero && time.GetElapsedTime(stall.Since) >= timeout
            ? $"The consumer did not settle its oldest message within {(long)timeout.TotalMilliseconds} ms. Open a new "
                + "consumer, and raise share.consumer.timeout.ms or the policy consumer-timeout if jobs take that long."
            : null;
    }

    /// <summary>Until the next consumer times out; the maximum if none can.</summary>
    public TimeSpan UntilTimeout()
    {
        lock (_stalls)
        {
            return _stalls.Where(stall => stall.Timeout > TimeSpan.Zero)
                .Select(stall => stall.Timeout - time.GetElapsedTime(stall.Since))
                .DefaultIfEmpty(TimeSpan.MaxValue).Min();
        }
    }

    /// <summary>Adds a test's skipped time to every stall.</summary>
    public void AddTime(TimeSpan skipped)
    {
        lock (_stalls)
        {
            foreach (Stall stall in _stalls)
                stall.Since -= (long)(skipped.TotalSeconds * time.TimestampFrequency);
        }
    }

    public StallReport Query(StallQuery query)
    {
        List<StalledConsumer> found =
        [
            .. from partition in renewals?.Find(query.ExactId ?? query.Group, query.HeldMs, query.Releases) ?? []
               group partition by (partition.Group, partition.Member) into member
               let any = member.First()
               select new StalledConsumer(
                   any.Group, any.ClientId, any.Host, member.Sum(each => each.Jobs), member.Max(each => each.HeldMs)),
        ];
        lock (_stalls)
        {
            foreach (Stall stall in _stalls)
            {
                long heldMs = (long)time.GetElapsedTime(stall.Since).TotalMilliseconds;
                if (stall.IsReleased || heldMs < query.HeldMs || (query.Group ?? stall.Group) != stall.Group
                    || (query.ExactId ?? stall.ExactId) != stall.ExactId)
                {
                    continue;
                }

                stall.IsReleased = query.Releases;
                found.Add(new(stall.Group, stall.ClientId, stall.Host, stall.Jobs, heldMs));
            }
        }

        StalledConsumer[] longest = [.. found.OrderByDescending(each => each.HeldMs).Take(MaxReported)];
        return new(found.Count, found.Sum(each => (long)each.Jobs), longest);
    }

    /// <summary>The time during which one message is a consumer's oldest. The owner's lock guards it.</summary>
    public sealed record Stall(string Group, string ExactId, string ClientId, string Host)
    {
        public long Since { get; set; }

        /// <summary>Zero for none.</summary>
        public TimeSpan Timeout { get; set; }

        public int Jobs { get; set; }

        public bool IsReleased { get; set; }
    }
}
