namespace Broker.Protocol.Admin.Replicas;

public sealed record DescribeReplicationRequest(string Topic);
