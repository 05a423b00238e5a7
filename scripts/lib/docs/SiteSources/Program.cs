using SiteSources;

if (args is not [var root, var output, var remote, var commit])
{
    Console.Error.WriteLine("usage: SiteSources CHECKOUT OUTPUT REMOTE COMMIT (the last two may be empty)");
    return 2;
}

new SitePages(root, output, RepositoryAddress.OfFiles(remote, commit)).Write();
Navigation.Write(output);
return 0;
