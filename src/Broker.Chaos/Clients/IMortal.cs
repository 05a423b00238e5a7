namespace Broker.Chaos.Clients;

/// <summary>A client that ends in one of two ways: in order, when it is disposed, or as if it was killed.</summary>
internal interface IMortal : IAsyncDisposable
{
    /// <summary>Its connections are closed, and that is all: nothing is flushed, committed, aborted or left.</summary>
    ValueTask DieAsync() => DisposeAsync();
}
