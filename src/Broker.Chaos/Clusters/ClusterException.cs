namespace Broker.Chaos.Clusters;

/// <summary>The cluster or what it stands on can't be made or brought to an end: no verdict can be given.</summary>
internal sealed class ClusterException(string message, Exception? cause = null) : Exception(message, cause);
