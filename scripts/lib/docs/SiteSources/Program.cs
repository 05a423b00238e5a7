using SiteSources;

if (args is not [var root, var output, var repository, var commit])
{
    Console.Error.WriteLine("usage: SiteSources CHECKOUT OUTPUT REPOSITORY COMMIT (the last two may be empty)");
    return 2;
}

new SitePages(root, output, RepositoryAddress.OfFiles(repository, commit)).Write();
Navigation.Write(output);
return 0;
