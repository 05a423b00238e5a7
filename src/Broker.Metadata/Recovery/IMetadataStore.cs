using Broker.Model;

namespace Broker.Metadata;

/// <summary>Offline access to a metadata log. The caller holds the data directory's lock.</summary>
internal interface IMetadataStore
{
    /// <summary>Reads all it can of the log, or of a copy that was set aside if that is more recent.</summary>
    StoredMetadata Read(string directory);

    /// <summary>The feature level at the end of the log itself, committed or not; 0 if there is no log.</summary>
    int ReadLevel(string directory);

    /// <summary>Sets the log aside and, on a voter, starts a new one from the given state. Repeatable.</summary>
    void Replace(string directory, BrokerId self, Incarnation incarnation, StoredMetadata metadata);
}
