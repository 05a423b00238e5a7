namespace Broker.Server.Groups.Moving;

/// <summary>In which direction a group that has members may move between the two group protocols.</summary>
public enum MigrationPolicy
{
    Bidirectional,

    /// <summary>From the classic protocol to the consumer protocol only.</summary>
    Upgrade,

    /// <summary>From the consumer protocol to the classic protocol only.</summary>
    Downgrade,

    Disabled,
}
