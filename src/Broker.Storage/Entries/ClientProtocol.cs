namespace Broker.Storage;

/// <summary>Under memory pressure each is admitted separately, so that none can starve the others.</summary>
internal enum ClientProtocol
{
    Kafka,
    Amqp,
    Http,
}
