using Broker.Comparison.Wire;

namespace Broker.Comparison;

/// <summary>
/// Kafka's responses to a sequence. A fixture file has a line with Kafka's versions, and then for each sequence a line
/// with its steps and one for each response.
/// </summary>
internal sealed record Recording(Sequence Sequence, ApiVersions Versions, IReadOnlyList<Exchange> Exchanges)
{
    private const string Steps = "# ";

    public static List<Recording> Read(string path)
    {
        string[] lines = File.ReadAllLines(path);
        (ApiVersions versions, List<Recording> all, List<Exchange> exchanges) = (ApiVersions.Parse(lines[0]), [], []);
        foreach (string line in lines[1..])
        {
            if (line.StartsWith(Steps, StringComparison.Ordinal))
                all.Add(new(Sequence.Parse(line[Steps.Length..]), versions, exchanges = []));
            else if (line.Split(' ', 3) is [var api, var version, var response])
                exchanges.Add(new($"{api} {version}", "", response));
        }

        return all;
    }

    public static void Write(string path, IReadOnlyList<Recording> all) => File.WriteAllLines(
        path,
        all.SelectMany(each => each.Exchanges.Select(one => $"{one.Api} {one.Response}").Prepend(Steps + each.Sequence))
            .Prepend($"{all[0].Versions}"));
}
