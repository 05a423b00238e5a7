namespace Broker.Protocol.Admin.Replies;

/// <param name="Id">Random. The queue's name is derived from it and the caller.</param>
internal sealed record ReplyQueueRequest(Guid Id);
