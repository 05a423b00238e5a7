namespace Broker.Protocol.Records;

/// <summary>What is needed to validate the delay and expiry headers of <see cref="QueueHeaders"/>.</summary>
/// <param name="Now">The broker's time in Unix milliseconds.</param>
/// <param name="RetentionMs">A delay must be shorter than this; negative for no limit.</param>
/// <param name="UsesAppendTime">Whether <paramref name="Now"/> replaces the records' timestamps.</param>
internal readonly record struct ScheduleRules(long Now, long RetentionMs, bool UsesAppendTime);
