using Microsoft.Extensions.Logging;

namespace Broker.Client.EntityFrameworkCore;

internal static partial class OutboxLog
{
    public const string Category = "Broker.Client.EntityFrameworkCore";

    [LoggerMessage(LogLevel.Information, "Outbox of {Context}: this instance is now the {Role} relay")]
    public static partial void RoleChanged(ILogger logger, string context, string role);

    [LoggerMessage(LogLevel.Warning, "Outbox of {Context}: {Operation} failed. Unpublished records stay in the table")]
    public static partial void Failed(ILogger logger, string context, string operation, Exception error);

    [LoggerMessage(LogLevel.Error, "Outbox of {Context}: {Problem}")]
    public static partial void Blocked(ILogger logger, string context, string problem);

    [LoggerMessage(LogLevel.Warning, "Topic '{Topic}': ReadOnlyMemory<byte>.Empty or a null array was saved as a "
        + "null key. Use ProducerRecord.Empty for a key of zero bytes")]
    public static partial void AmbiguousEmptyKey(ILogger logger, string topic);

    [LoggerMessage(LogLevel.Warning, "Inbox of {Context}: deleting expired entries failed and will be retried")]
    public static partial void CleanupFailed(ILogger logger, string context, Exception error);
}
