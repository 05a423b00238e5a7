namespace Broker.Protocol;

/// <summary>The body of a request.</summary>
internal interface IRequest : IMessagePart
{
    ApiKey ApiKey { get; }
}
