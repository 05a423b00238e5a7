using Broker.Model;

namespace Broker.Protocol.Admin.Draining;

public sealed record DrainRequest(BrokerId Broker);
