%% Evaluated inside the node of modules.toml. Writes the code of all modules that the node has loaded by the end of its
%% work, without the chunks that the loader ignores.

Code = fun(Module) ->
    case code:get_object_code(Module) of
        {_, Beam, File} ->
            {ok, {_, Stripped}} = beam_lib:strip(Beam, ["Attr", "CInf"]),
            Plain = zlib:gunzip(Stripped),
            %% code:atomic_load/1 refuses a module with an on_load function.
            [{Module, File, Plain} || not erlang:has_prepared_code_on_load(erlang:prepare_loading(Module, Plain))];
        error ->
            []
    end
end.

spawn(fun() ->
    timer:sleep(4000),
    Loaded = lists:sort([Module || {Module, File} <- code:all_loaded(), is_list(File)]),
    ok = file:write_file("modules.new", term_to_binary(lists:flatmap(Code, Loaded))),
    ok = file:rename("modules.new", "modules")
end).
