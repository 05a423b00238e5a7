namespace Broker.Server.Queues.Admin;

/// <summary>The progress of a redrive that receives its dead letters from a queue.</summary>
/// <param name="Source">The id of the queue that has the dead letters.</param>
/// <param name="Until">Messages with a later timestamp are left out, such as those that fail again.</param>
/// <param name="IsMoved">Only the check of what remains is left.</param>
/// <param name="After">Where that check continues.</param>
/// <param name="HasMore">That check has found a message that a consumer holds.</param>
internal sealed record QueueCursor(
    Guid Source, long Until, bool IsMoved, long Redriven = 0, long Skipped = 0, string? After = null,
    bool HasMore = false) : RedriveCursor(Redriven, Skipped);
