using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>The feature levels that a broker supports.</summary>
internal sealed record LevelRange(BrokerId Broker, int Oldest, int Newest);
