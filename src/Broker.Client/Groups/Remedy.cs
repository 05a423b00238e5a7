namespace Broker.Client.Groups;

/// <summary>What somebody can do who was refused.</summary>
internal static class Remedy
{
    public const string ForMembers =
        "it has members; stop them first, or wait for their sessions to time out";
}
