namespace Broker.Protocol.Admin;

/// <summary>The request of an admin operation that carries a record's value beside its JSON.</summary>
internal interface IAdminPayload
{
    /// <summary>Null is a tombstone.</summary>
    ReadOnlyMemory<byte>? Payload { get; set; }
}
