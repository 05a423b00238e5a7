using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Wire;

/// <summary>One of the two clusters.</summary>
/// <param name="Node">The broker at the address. It gets all partitions, so that one request can name any.</param>
/// <param name="Versions">The versions that both this cluster and this build have.</param>
internal sealed record Cluster(HostAndPort Address, BrokerId Node, ApiVersions Versions)
{
    public static async Task<Cluster> ConnectAsync(HostAndPort address)
    {
        using Connection connection = new(address, "comparison");
        var served = (ApiVersionsResponse?)await connection.SendAsync(new ApiVersionsRequest(), 0);
        var metadata = (MetadataResponse?)await connection.SendAsync(new MetadataRequest(), 4);
        if (served is null || metadata is null)
            throw new IOException($"{address} closed the connection; use a plaintext listener without a login");

        ApiVersions versions = [];
        foreach (ApiVersionsResponse.ApiVersion each in served.ApiKeys)
        {
            // Kafka advertises Produce from version 0, as this broker does, without serving it.
            if (!ApiCatalogue.TryFind((ApiKey)each.ApiKey, out ApiDescription? own))
                continue;
            versions[own.Key] = (Math.Max(own.FirstServed, each.MinVersion), Math.Min(own.MaxVersion, each.MaxVersion));
        }

        var node = metadata.Brokers.FirstOrDefault(each => each.Port == address.Port) ?? metadata.Brokers[0];
        return new(new(node.Host, node.Port), node.NodeId, versions);
    }
}

internal sealed class ApiVersions : SortedDictionary<ApiKey, (short Min, short Max)>
{
    public static ApiVersions Parse(string text)
    {
        ApiVersions versions = [];
        foreach (string[] parts in text.Split(' ').Select(each => each.Split('=', '-')))
            versions[Enum.Parse<ApiKey>(parts[0])] = (short.Parse(parts[1], null), short.Parse(parts[2], null));
        return versions;
    }

    public override string ToString() =>
        string.Join(' ', this.Select(each => $"{each.Key}={each.Value.Min}-{each.Value.Max}"));
}
