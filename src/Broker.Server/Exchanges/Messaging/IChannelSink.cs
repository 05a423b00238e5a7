using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>The protocol's side of a <see cref="ChannelPublisher"/>. It is called in the connection's serial.</summary>
internal interface IConfirmSink
{
    /// <summary>Returns a mandatory message that no queue takes. Its confirm follows.</summary>
    void Return(BasicMessage message);

    /// <param name="multiple">Also covers all earlier messages that have no confirm yet.</param>
    void Confirm(ulong sequence, bool multiple, bool isAccepted);

    /// <summary>Background work has failed. The adapter must close the channel with this error.</summary>
    void OnFailed(ReplyException error);
}

/// <summary>The protocol's side of a <see cref="MessageChannel"/>, which also has consumers.</summary>
internal interface IChannelSink : IConfirmSink
{
    /// <summary>False while the socket is full.</summary>
    bool IsWritable { get; }

    /// <summary>Completes when <see cref="IsWritable"/> may have changed.</summary>
    Task WhenProgress();

    void Deliver(string consumerTag, ulong deliveryTag, bool isRedelivered, BasicMessage message);

    /// <summary>The broker has ended a consumer, because its queue is gone.</summary>
    void OnCancelled(string consumerTag);
}
