using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>Only this broker accepts the request.</summary>
public sealed record DiagnosticsRequest(BrokerId Broker);
