using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Groups.Streams;
using Broker.Server.Security;

namespace Broker.Server.Services.Streams;

/// <summary>
/// Creates the internal topics of streams groups as the member whose heartbeat found them missing, so that its ACLs,
/// team limits and audit lines apply. Heartbeats do not wait for it. Thread-safe.
/// </summary>
internal sealed class InternalTopicCreator(TopicService topics, TimeProvider time)
{
    private const int MaxFailureLength = 1000;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    // An entry lives as long as its group's topology.
    private readonly ConditionalWeakTable<Topology, Attempts> _attempts = [];

    /// <summary>Does nothing while an attempt for the group is in flight, or has just ended.</summary>
    public void Start(CallContext call, Topology topology, IReadOnlyList<InternalTopic> missing)
    {
        Attempts attempts = _attempts.GetValue(topology, _ => new Attempts());

        // Checked first, so that a member without the permission does not use up the attempts of the others.
        foreach (InternalTopic topic in missing)
        {
            if (topics.Denial(call, AclOperation.Create, topic.Name) is { } denial)
            {
                attempts.Failure = Explain(topic, denial.Code, denial.Message);
                return;
            }
        }

        lock (attempts.Gate)
        {
            if (attempts.IsRunning || (attempts.EndedAt is { } ended && time.GetElapsedTime(ended) < RetryInterval))
                return;
            attempts.IsRunning = true;
        }

        _ = CreateAsync(call with { Cancellation = CancellationToken.None }, missing, attempts);
    }

    /// <summary>Adds the last failure to a status about missing internal topics.</summary>
    public StreamsStatus WithFailure(Topology topology, StreamsStatus status) =>
        status.Code == StreamsStatusCode.MissingInternalTopics
        && _attempts.TryGetValue(topology, out Attempts? attempts) && attempts.Failure is { } failure
            ? status with { Detail = $"{status.Detail} {failure}" }
            : status;

    private static TopicWish SpecOf(InternalTopic topic) => new(
        topic.Name,
        TopicId.Empty,
        topic.Partitions,
        topic.ReplicationFactor == 0 ? -1 : topic.ReplicationFactor,
        [],
        [.. topic.Configs.Select(config => KeyValuePair.Create(config.Key, (string?)config.Value))]);

    private static string Explain(InternalTopic topic, ErrorCode code, string? message)
    {
        string text = $"Creating '{topic.Name}' failed: {message ?? ErrorText.MessageFor(code)}";
        return text[..Math.Min(text.Length, MaxFailureLength)];
    }

    private async Task CreateAsync(CallContext call, IReadOnlyList<InternalTopic> missing, Attempts attempts)
    {
        try
        {
            ChangeResult[] results = await topics.CreateAsync(call, [.. missing.Select(SpecOf)], validateOnly: false);
            int at = Array.FindIndex(results, one => one.Code is not (ErrorCode.None or ErrorCode.TopicAlreadyExists));
            attempts.Failure = at < 0 ? null : Explain(missing[at], results[at].Code, results[at].Message);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            attempts.Failure = Explain(missing[0], ErrorCode.UnknownServerError, e.Message);
        }
        finally
        {
            lock (attempts.Gate)
                (attempts.IsRunning, attempts.EndedAt) = (false, time.GetTimestamp());
        }
    }

    private sealed class Attempts
    {
        public Lock Gate { get; } = new();

        public bool IsRunning { get; set; }

        public long? EndedAt { get; set; }

        public string? Failure { get; set; }
    }
}
