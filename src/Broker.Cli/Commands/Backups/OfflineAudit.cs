using Broker.Tiering.Backups;

namespace Broker.Cli.Commands.Backups;

/// <summary>Audits a change to the bucket: in the cluster's log if possible, and otherwise on standard error.</summary>
internal static class OfflineAudit
{
    public static async Task RecordAsync(BackupArchive archive, string action, string detail, CancellationToken token)
    {
        AuditNote note =
            new(TimeProvider.System.GetUtcNow(), Environment.UserName, Environment.MachineName, action, detail);
        if (!await new AuditNotes(archive).TryWriteAsync(note, Guid.NewGuid(), token))
            Console.Error.WriteLine($"audit: {note}");
    }
}
