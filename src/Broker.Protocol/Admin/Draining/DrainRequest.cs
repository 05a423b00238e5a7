using Broker.Model;

namespace Broker.Protocol.Admin.Draining;

internal sealed record DrainRequest(BrokerId Broker);
