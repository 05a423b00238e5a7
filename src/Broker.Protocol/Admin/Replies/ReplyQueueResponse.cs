namespace Broker.Protocol.Admin.Replies;

/// <param name="Changed">Whether this call created or deleted the queue.</param>
internal sealed record ReplyQueueResponse(string Name, bool Changed);
