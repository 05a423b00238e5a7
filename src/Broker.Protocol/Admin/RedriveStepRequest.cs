namespace Broker.Protocol.Admin;

/// <summary>One step of a redrive. Repeat it with the response's cursor until that is null.</summary>
/// <param name="DeadLetterTopic">Null for the group's own.</param>
/// <param name="TargetTopic">Null for each record's original topic.</param>
/// <param name="Cursor">Null begins a redrive, and moves no records.</param>
internal sealed record RedriveStepRequest(
    string Group,
    string? DeadLetterTopic = null,
    string? TargetTopic = null,
    long? MaxRecords = null,
    bool DryRun = false,
    string? Cursor = null);
