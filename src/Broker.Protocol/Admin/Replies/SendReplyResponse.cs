namespace Broker.Protocol.Admin.Replies;

/// <param name="Delivered">False if the address does not exist, as after the requester has left.</param>
internal sealed record SendReplyResponse(bool Delivered);
