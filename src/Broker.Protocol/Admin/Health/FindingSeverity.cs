namespace Broker.Protocol.Admin.Health;

/// <summary>The numbers are part of the protocol.</summary>
internal enum FindingSeverity
{
    Note = 0,
    Warning = 1,
    Error = 2,
}
