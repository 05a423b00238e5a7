namespace Broker.Protocol.Admin.Protecting;

/// <summary>The protected names, and then the prefixes, each in ordinal order.</summary>
internal sealed record ListProtectionsResponse(IReadOnlyList<ProtectionStatus> Protections);
