namespace SiteSources;

internal static class RepositoryAddress
{
    /// <summary>The address below which a repository shows a commit's files, or null for an unknown host.</summary>
    /// <param name="repository">From scripts/lib/repository.sh; may be empty.</param>
    public static string? OfFiles(string repository, string commit) => (repository.Split('/'), commit) switch
    {
        ([_, _, "github.com", ..], not "") => $"{repository}/blob/{commit}",
        ([_, _, "gitlab.com", ..], not "") => $"{repository}/-/blob/{commit}",
        _ => null,
    };
}
