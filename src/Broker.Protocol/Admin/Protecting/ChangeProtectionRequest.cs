namespace Broker.Protocol.Admin.Protecting;

/// <summary>Adds or lifts a protection.</summary>
/// <param name="ValidateOnly">Checks the request, and changes nothing.</param>
internal sealed record ChangeProtectionRequest(Protection Protection, bool ValidateOnly = false);
