namespace Broker.Protocol;

/// <summary>What clients call themselves when they ask for versions (KIP-511).</summary>
internal static class ClientSoftware
{
    /// <summary>Our SDK.</summary>
    public const string Sdk = "broker-dotnet";
}
