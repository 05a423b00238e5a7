using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration.Live;

namespace Broker.Server.Discarding;

/// <summary>
/// The one source of the rules by which this broker deletes data (docs/design/data-safety.md). It returns none while
/// they may be stale, or while another broker's static settings are unknown. A full disk is no exception. Thread-safe.
/// </summary>
/// <param name="isImageCurrent">
/// Whether the image has every change of a rule that has returned to its client. Called before the image is read.
/// </param>
internal sealed class DiscardGate(
    Func<ClusterImage> image,
    LiveOptions options,
    Func<bool> isImageCurrent,
    DiscardLog log,
    TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Outlasts an election of the metadata leader.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    public DiscardLog Log => log;

    /// <summary>The size of a partition's records after the copied ones; null if it has no copied record.</summary>
    public Func<PartitionId, TopicOrigin, long?> BytesAfterCopy { get; init; } = (_, _) => null;

    public bool IsOpen => isImageCurrent() && options.UnknownBrokers(image()).Count == 0;

    /// <summary>The cause of a pause and its remedy; null if there is no pause.</summary>
    public string? Obstacle =>
        !isImageCurrent()
            ? "no metadata leader confirms that this broker's rules are current. Start the missing metadata voters, or "
                + "repair the links to them"
        : options.UnknownBrokers(image()) is [_, ..] brokers
            ? $"the settings of broker(s) {string.Join(", ", brokers)} are unknown. Check that they are ready and "
                + "reachable"
        : null;

    /// <summary>The rules for state that belongs to no topic. Null during a pause.</summary>
    public DiscardRules? Rules() => IsOpen ? new(image(), options, log) : null;

    /// <summary>Null if the topic is deleted, and during a pause. The rules of a running copy delete nothing.</summary>
    public PartitionRules? RulesOf(PartitionId id) =>
        IsOpen && image() is var current && current.FindTopic(id.Topic) is { } topic
            ? new(new(current, options, log), topic, id.Index, time, BytesAfterCopy)
            : null;

    /// <summary>Whether the rules that the caller reads from the image after this call may delete data.</summary>
    /// <remarks>A copy of another cluster's topic deletes only what its source has deleted.</remarks>
    public bool Allows(PartitionId id) => IsOpen && image().RunningCopyOf(id.Topic) is null;

    /// <summary>Waits for the end of a short pause, which a caller with unfinished work should outlast.</summary>
    /// <param name="id">Null for state that belongs to no topic.</param>
    public async ValueTask WaitAsync(PartitionId? id, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        while (!(id is { } partition ? Allows(partition) : IsOpen) && time.GetElapsedTime(began) < MaxWait)
            await Task.Delay(PollInterval, time, cancellation);
    }
}
