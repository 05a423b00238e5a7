namespace Broker.Protocol.Admin.Exchanges;

/// <summary>The result of a declaration or deletion.</summary>
/// <param name="Changed">False if there was nothing to do, which is also possible after a retry.</param>
internal sealed record DeclarationResponse(bool Changed);
