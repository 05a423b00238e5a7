namespace Broker.Protocol.Admin;

/// <summary>Copies one dead letter, and leaves the position of the group's redrives as it is.</summary>
/// <param name="Repeats">Also copies a dead letter that was redriven or handled.</param>
internal sealed record RedriveRecordRequest(
    string Group,
    int Partition,
    long Offset,
    string? DeadLetterTopic = null,
    string? TargetTopic = null,
    bool DryRun = false,
    bool Repeats = false);
