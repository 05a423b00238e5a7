using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>Only this broker accepts the request.</summary>
internal sealed record DiagnosticsRequest(BrokerId Broker);
