namespace Broker.Protocol.Admin.Exchanges;

/// <summary>Creates something, unless an equivalent one exists.</summary>
/// <param name="ValidateOnly">Checks the request, and changes nothing.</param>
internal sealed record DeclareRequest<T>(T Definition, bool ValidateOnly = false)
    where T : class;
