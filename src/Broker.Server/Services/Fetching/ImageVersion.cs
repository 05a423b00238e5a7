using Broker.Metadata;

namespace Broker.Server.Services.Fetching;

/// <summary>A metadata image, and the object that stands for it in <see cref="FetchConditions"/>.</summary>
internal sealed record ImageVersion(ClusterImage Image, object Version);
