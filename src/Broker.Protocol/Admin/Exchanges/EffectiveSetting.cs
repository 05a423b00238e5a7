using System.Text.Json;

namespace Broker.Protocol.Admin.Exchanges;

/// <summary>A setting that is in force for a queue or exchange, and where it comes from.</summary>
/// <param name="Name">As in a policy, such as <c>message-ttl</c>.</param>
/// <param name="Value">-1 for a limit that its source switches off.</param>
/// <param name="Source">One of this class's constants.</param>
/// <param name="SourceName">The name of the policy or config; otherwise null.</param>
public sealed record EffectiveSetting(string Name, JsonElement Value, string Source, string? SourceName = null)
{
    public const string Argument = "argument";

    /// <summary>From <see cref="QueueDefinition.Policy"/>.</summary>
    public const string Declaration = "declaration";
    public const string Policy = "policy";
    public const string OperatorPolicy = "operator policy";

    /// <summary>A topic or group config that was set for this queue. It overrides the other sources.</summary>
    public const string Config = "config";

    /// <summary>No source sets it, so the default of the queue's type applies.</summary>
    public const string Default = "default";
}
