namespace Broker.Protocol.Admin.Restoring;

/// <summary>What a restore does.</summary>
/// <param name="Point">The number of the backup point.</param>
/// <param name="Time">When it was taken.</param>
/// <param name="Topics">The requested topic, and then a queue's dead-letter topic if that is gone too.</param>
/// <param name="Notes">What the operator should know before the restore.</param>
public sealed record TopicRestorePlan(
    long Point, DateTimeOffset Time, IReadOnlyList<RestoredTopic> Topics, IReadOnlyList<string> Notes);
