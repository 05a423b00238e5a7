using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Coordination;

/// <summary>
/// Creates a coordinator topic on first use, with the configured replication factor or not at all. Concurrent callers
/// share one attempt.
/// </summary>
/// <param name="wish">Returns the topic's spec, with a newly generated id.</param>
/// <param name="replicasSetting">The name of the replication factor setting, for the error message.</param>
internal sealed class InternalTopic(
    IClusterView cluster,
    IController controller,
    string name,
    Func<TopicWish> wish,
    string replicasSetting,
    ILogger logger)
{
    private const string NoLeader = "The metadata quorum has no reachable leader.";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Task<string?>? _creation;
    private string? _logged;

    /// <summary>Returns the topic, or the reason why it could not be created.</summary>
    public async ValueTask<(TopicImage? Topic, string? Reason)> EnsureAsync()
    {
        if (cluster.Image.FindTopic(name) is { } known)
            return (known, null);

        Task<string?> creation;
        lock (_gate)
            creation = _creation ??= CreateAsync();

        // Waiting would delay the client's other requests, such as fetches, which this broker can still serve.
        string? reason = cluster.MayMissChanges ? NoLeader : await creation;
        TopicImage? topic = cluster.Image.FindTopic(name);
        if (topic is null && reason is not null && Interlocked.Exchange(ref _logged, reason) != reason)
            CoordinationLog.TopicNotCreated(logger, name, reason);
        return (topic, topic is null ? reason : null);
    }

    // Not cancellable: the first caller must not cancel an attempt that other callers wait for.
    private async Task<string?> CreateAsync()
    {
        await Task.Yield();
        try
        {
            TopicAnswer answer = (await controller.CreateTopicsAsync(
                [wish()], validateOnly: false, Patience, CancellationToken.None))[0];
            return answer.Refusal is { } refusal ? ReasonOf(refusal) : NoLeader;
        }
        finally
        {
            lock (_gate)
                _creation = null;
        }
    }

    private string ReasonOf(Refusal refusal) => refusal.Reason == RefusalReason.InvalidReplicationFactor
        ? $"{refusal.Message} Start more brokers, or lower {replicasSetting}."
        : refusal.Message;
}
