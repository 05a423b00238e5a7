using System.Globalization;
using Broker.Server.Security;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Backups;

/// <summary>A change by a command that does not go through a broker.</summary>
internal sealed record AuditNote(DateTimeOffset Time, string User, string Host, string Action, string Detail)
{
    public override string ToString() =>
        $"changed principal={AuditLog.Quote($"Local:{User}")} address={AuditLog.Quote(Host)} action=\"{Action}\" "
        + $"resource=\"{Resource.Cluster}\" detail={AuditLog.Quote(Detail)}";
}

/// <summary>Carries audit lines from offline commands to the metadata leader, through the bucket.</summary>
internal sealed class AuditNotes(BackupArchive archive)
{
    public const string Prefix = "backup/audit/";
    public const int MaxNotes = 1000;

    /// <summary>A listing for every point would add to the cost of an idle cluster.</summary>
    public const int PointsPerPass = 4;

    private const int NotesPerPass = 32;

    /// <summary>False if no cluster would read the note, or the store fails, which must not prevent a prune.</summary>
    public async Task<bool> TryWriteAsync(AuditNote note, Guid id, CancellationToken cancellation)
    {
        try
        {
            if (await archive.FindReadableAsync(cancellation) is null
                || (await archive.Store.ListAllAsync(Prefix, cancellation)).OrThrow().Count >= MaxNotes)
            {
                return false;
            }

            byte[] bytes = BinaryFields.Seal(writer =>
            {
                writer.Write(note.User);
                writer.Write(note.Host);
                writer.Write(note.Action);
                writer.Write($"{note.Detail} time={note.Time.UtcDateTime:s}Z");
            });
            string key = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{note.Time.UtcTicks:D19}-{id:N}");
            return (await archive.Store.PutAsync(key, bytes, cancellation)).IsOk;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Logs the oldest notes and deletes them. After a failure, a note may be logged twice.</summary>
    public async Task DeliverAsync(AuditLog audit, CancellationToken cancellation)
    {
        try
        {
            List<ObjectInfo> notes = (await archive.Store.ListAllAsync(Prefix, cancellation)).OrThrow();
            foreach (string key in notes.Take(NotesPerPass).Select(each => each.Key))
            {
                using BinaryReader? note = await archive.FindSealedAsync(key, cancellation);
                if (note is null)
                    audit.ChangedOffline("", "", "Unknown", $"{key} is missing or corrupt");
                else
                    audit.ChangedOffline(note.ReadString(), note.ReadString(), note.ReadString(), note.ReadString());
                (await archive.Store.DeleteAsync(key, cancellation)).ThrowIfFailed();
            }
        }
        catch (IOException)
        {
            // The notes stay for the next pass. StoreMonitor reports a failing store.
        }
    }
}
