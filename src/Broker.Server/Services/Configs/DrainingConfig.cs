using Broker.Metadata;

namespace Broker.Server.Services.Configs;

/// <summary>
/// The mark of decision 0010, as a config of the broker that is to leave. It is no setting of that broker but what the
/// cluster knows of it, so that any broker answers for it.
/// </summary>
internal static class DrainingConfig
{
    public const string Name = "broker.draining";

    public const string Documentation =
        "Whether the broker is being decommissioned: it gets no new replicas, and leads only if no other replica can.";

    /// <summary>Null, or why the value is none.</summary>
    /// <param name="change">Sets or deletes it.</param>
    public static string? Read(ConfigChange change, out bool isDraining)
    {
        isDraining = false;
        return change.Operation == ConfigOperation.Delete || bool.TryParse(change.Value, out isDraining)
            ? null
            : $"{Name}: found '{change.Value}'; it must be true or false.";
    }
}
