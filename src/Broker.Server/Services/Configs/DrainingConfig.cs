using Broker.Metadata;

namespace Broker.Server.Services.Configs;

/// <summary>
/// Exposes a broker's draining flag (docs/design/replication.md) as a config. The flag is cluster metadata, not a
/// setting of that broker, so any broker can describe it.
/// </summary>
internal static class DrainingConfig
{
    public const string Name = "broker.draining";

    public const string Documentation =
        "Whether the broker is being decommissioned: it gets no new replicas, and leads only if no other replica can.";

    /// <summary>Returns null, or the error if the value is not a boolean.</summary>
    /// <param name="change">A set or delete operation.</param>
    public static string? Read(ConfigChange change, out bool isDraining)
    {
        isDraining = false;
        return change.Operation == ConfigOperation.Delete || bool.TryParse(change.Value, out isDraining)
            ? null
            : $"{Name}: found '{change.Value}'; it must be true or false.";
    }
}
