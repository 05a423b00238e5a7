namespace Broker.Protocol;

/// <summary>
/// Receives the items of a message's lists while the message is read, so that a long list needs no object for each
/// item. Those lists stay empty. See <see cref="ProtocolReader.Sink"/>.
/// </summary>
internal interface IPartSink<T>
    where T : IMessagePart
{
    /// <param name="part">Complete, so its own lists came before it. It is overwritten by the next item.</param>
    void Take(T part);
}
