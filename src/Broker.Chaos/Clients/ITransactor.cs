namespace Broker.Chaos.Clients;

/// <summary>A transactional producer: does one transaction after another, each of them all or not at all.</summary>
internal interface ITransactor : IAsyncDisposable
{
    /// <summary>
    /// Begins a transaction, has things done in it, and commits it. It is taken back if doing them throws what clients
    /// throw. This object is of use afterwards, whatever came of it.
    /// </summary>
    /// <exception cref="RefusedException">It was certainly not committed, and never will be.</exception>
    /// <exception cref="InDoubtException">It may be committed, or be so yet.</exception>
    Task TransactAsync(Func<ITransaction, Task> act);

    /// <summary>The same, for a transaction that will commit this member's offsets.</summary>
    Task TransactAsync(IGroupMember member, Func<ITransaction, Task> act) => TransactAsync(act);
}
