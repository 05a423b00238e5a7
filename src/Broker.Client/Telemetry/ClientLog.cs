using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Telemetry;

/// <summary>The client's log messages.</summary>
internal static partial class ClientLog
{
    [LoggerMessage(1, LogLevel.Warning, "{Partition}: retrying send: {Cause}")]
    public static partial void SendRetrying(this ILogger log, TopicPartition partition, string cause);

    [LoggerMessage(2, LogLevel.Warning, "Failed to send {Count} records: {Cause}")]
    public static partial void SendFailed(this ILogger log, int count, string cause);

    [LoggerMessage(3, LogLevel.Warning, "Waiting for topic '{Topic}': {Cause}")]
    public static partial void WaitingForTopic(this ILogger log, string topic, string cause);

    [LoggerMessage(4, LogLevel.Warning, "Retrying a request to the coordinator of {Subject}: {Cause}")]
    public static partial void CoordinatorRetrying(this ILogger log, string subject, string cause);

    [LoggerMessage(5, LogLevel.Warning, "{Partition}: retrying fetch: {Cause}")]
    public static partial void FetchRetrying(this ILogger log, TopicPartition partition, string cause);

    [LoggerMessage(6, LogLevel.Warning, "{Partition}: resetting the position: {Cause}")]
    public static partial void PositionReset(this ILogger log, TopicPartition partition, string cause);

    [LoggerMessage(7, LogLevel.Information, "Group '{Group}': partitions {Change}: {Partitions}")]
    public static partial void Rebalanced(this ILogger log, string group, string change, TopicPartition[] partitions);

    [LoggerMessage(8, LogLevel.Warning, "Group '{Group}': {Step} failed: {Cause}")]
    public static partial void GroupStepFailed(this ILogger log, string group, string step, string cause);

    [LoggerMessage(9, LogLevel.Warning, "Transaction {Step} failed: {Cause}")]
    public static partial void TransactionStepFailed(this ILogger log, string step, string cause);
}
