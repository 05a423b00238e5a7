using Broker.Model;

namespace Broker.Storage;

/// <summary>The data directory, as the <see cref="SharedJournal"/> needs it.</summary>
internal interface IJournalDirectory
{
    string Root { get; }

    /// <summary>Identifies the directory. It stays the same when the votes are lost.</summary>
    Incarnation First { get; }

    /// <summary>How many journal files must exist. Stored outside them, so that their loss is detected.</summary>
    int JournalFiles { get; }

    /// <summary>Sets <see cref="JournalFiles"/>; durable on return.</summary>
    void SetJournalFiles(int count);

    string PartitionPath(PartitionId id);
}
