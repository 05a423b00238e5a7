namespace Broker.Client.Queues;

/// <summary>What one redrive did.</summary>
/// <param name="Skipped">Records of other groups, and those without dead-letter headers or without content.</param>
/// <param name="IsComplete">False if <see cref="RedriveOptions.MaxRecords"/> left dead letters for a later run.</param>
public sealed record RedriveResult(string DeadLetterTopic, long Redriven, long Skipped, bool IsComplete);
