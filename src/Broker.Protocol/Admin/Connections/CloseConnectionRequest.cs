namespace Broker.Protocol.Admin.Connections;

/// <param name="Id">A <see cref="ConnectionDescription.Id"/>.</param>
/// <param name="ValidateOnly">Returns the effects, and closes nothing.</param>
/// <param name="Force">Also closes a connection that has exclusive or temporary queues.</param>
internal sealed record CloseConnectionRequest(string Id, bool ValidateOnly = false, bool Force = false);
