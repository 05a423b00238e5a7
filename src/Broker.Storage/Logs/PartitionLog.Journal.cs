namespace Broker.Storage;

/// <content>The log's use of the <see cref="SharedJournal"/>.</content>
internal sealed partial class PartitionLog
{
    /// <summary>DISK. Whether an exception came out of the journal, whose state other logs depend on.</summary>
    public bool HasInterruptedJournal => _writer.Journal.IsInCall;

    /// <summary>
    /// DISK. Makes small appends durable through this writer from now on. Null leaves the journal, as
    /// <see cref="Close"/> and <see cref="Delete"/> do. A log must leave it before this process reopens, moves or
    /// deletes its files.
    /// </summary>
    public void UseJournal(JournalWriter? writer)
    {
        if (_writer.Journal.Writer == writer)
            return;

        _writer.Journal.Discard();
        _writer.Journal.Writer = writer;
    }
}
