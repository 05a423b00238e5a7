using Microsoft.Extensions.DependencyInjection;

namespace Broker.Client.Hosting;

/// <summary>
/// Registers and resolves the services of one cluster. Those of a named cluster are keyed by its name. The default
/// cluster uses no keys, so it works with containers that lack them.
/// </summary>
internal static class ClusterServices
{
    public static void Add<T>(this IServiceCollection services, string? cluster, Func<IServiceProvider, T> create)
        where T : class => _ = cluster is null
        ? services.AddSingleton(create)
        : services.AddKeyedSingleton(cluster, (provider, _) => create(provider));

    public static bool Has<T>(this IServiceCollection services, string? cluster) =>
        services.Any(service => service.ServiceType == typeof(T) && Equals(service.ServiceKey, cluster));

    public static T Get<T>(this IServiceProvider provider, string? cluster)
        where T : notnull =>
        cluster is null ? provider.GetRequiredService<T>() : provider.GetRequiredKeyedService<T>(cluster);
}
