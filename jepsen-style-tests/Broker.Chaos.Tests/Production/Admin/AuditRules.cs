using System.Text.RegularExpressions;

namespace Broker.Chaos.Tests.Production.Admin;

/// <summary>Which of the calls in <see cref="AdminCoverage"/> must be audited. Anything new must.</summary>
internal static class AuditRules
{
    private static readonly string[] Exempt =
    [
        // These only read.
        @"(API|operation) (Describe|List|Plan|Check|Peek|Review|Trace|Route)\w+", "operation CanStop",
        @"POST \S*dry-run", "POST setup/plan", "API AlterReplicaLogDirs",
        @"API (\w+Describe|OffsetFetch|FindCoordinator|ApiVersions|Sasl\w+)",
        "broker (debug bundle|deploy restart|queue peek|trace|export|migrate plan|migrate verify|policy explain)",

        // These are the traffic of producers and consumers.
        "API (ConsumerGroupHeartbeat|CopyRecords)", "operation SendReply", @"POST \S+/(records|receive|acknowledge)",
        "operation PublishMessage", "broker exchange publish", "POST exchanges/publish",

        // Each admin operation is checked by itself.
        "API Admin",
    ];

    /// <summary>Metrics show that a Kafka API was served, but not for whom, so its action is searched.</summary>
    private static readonly Dictionary<string, string> Actions = new()
    {
        ["API Metadata"] = "CreateTopic",
        ["API StreamsGroupHeartbeat"] = "CreateTopic",
        ["API CreateTopics"] = "CreateTopic",
        ["API DeleteTopics"] = "DeleteTopic",
        ["API OffsetCommit"] = "ResetOffsets",
        ["API OffsetDelete"] = "DeleteOffset",
        ["API DeleteGroups"] = "DeleteGroup",
        ["API InitProducerId"] = "FenceProducer",
        ["API WriteTxnMarkers"] = "AbortTransaction",
        ["API CreateAcls"] = "CreateAcl",
        ["API DeleteAcls"] = "DeleteAcl",
        ["API AlterConfigs"] = "ReplaceConfigs",
        ["API IncrementalAlterConfigs"] = "AlterConfigs",
        ["API AlterPartitionReassignments"] = "Reassign",
        ["API AlterClientQuotas"] = "AlterQuota",
        ["API AlterUserScramCredentials"] = "SetCredential",
        ["API AddRaftVoter"] = "AddVoter",
        ["API RemoveRaftVoter"] = "RemoveVoter",
    };

    public static bool IsExempt(string call) => Exempt.Any(pattern => Regex.IsMatch(call, $"^{pattern}$"));

    /// <summary>By default, a Kafka API's action is its name. Null for other calls.</summary>
    public static string? ActionOf(string call) =>
        call.Split(' ') is ["API", var name] ? Actions.GetValueOrDefault(call, name) : null;
}
