namespace Broker.Metadata;

/// <summary>A metadata log whose broker can rejoin the quorum after it lost its copy of the log.</summary>
internal interface IRejoiningVoter
{
    /// <summary>Restores this broker's voter membership, if that is needed.</summary>
    Task RejoinAsync(CancellationToken cancellation);
}
