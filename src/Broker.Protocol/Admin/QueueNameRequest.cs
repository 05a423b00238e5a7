namespace Broker.Protocol.Admin;

/// <summary>Looks up a queue by its id, or by the name with which it was declared.</summary>
/// <param name="VirtualHost">
/// Null looks for an id first, and then in the default virtual host. A name that is neither is returned as the id.
/// </param>
/// <param name="MayBeTopic">Without a virtual host, the name of any existing topic is returned as the id.</param>
public sealed record QueueNameRequest(string Name, string? VirtualHost = null, bool MayBeTopic = false);
