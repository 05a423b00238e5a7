using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Coordination;

/// <summary>Log messages of the group and transaction coordinators.</summary>
internal static partial class CoordinationLog
{
    [LoggerMessage(LogLevel.Error, "{Partition}: skipped an unreadable record: {Why}")]
    public static partial void Unreadable(ILogger logger, PartitionId partition, string why);

    [LoggerMessage(LogLevel.Warning,
        "Cannot create internal topic {Topic}, so its coordinator is unavailable: {Reason}")]
    public static partial void TopicNotCreated(ILogger logger, string topic, string reason);

    [LoggerMessage(2404, LogLevel.Information,
        "Aborting the transaction of {TransactionalId}: it exceeded its timeout of {TimeoutMs} ms")]
    public static partial void TransactionTimedOut(ILogger logger, string transactionalId, int timeoutMs);

    [LoggerMessage(2406, LogLevel.Warning,
        "{Topic}-{Partition}: {Outcome} the transaction of producer {Producer}, which was open at the recovery")]
    public static partial void TransactionResolved(
        ILogger logger, string topic, int partition, string outcome, ProducerId producer);
}
